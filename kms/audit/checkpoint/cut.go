package checkpoint

import (
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// cutOf returns the cut that ended t, or nil.
func cutOf(t *auditstate.Tree) *auditstate.Problem {
	for _, f := range t.Findings {
		if f.Problem.Kind == wire.AuditCut {
			return &f.Problem
		}
	}
	return nil
}

// InPlace returns the part of t that can prove the lines in the files. That is t itself, unless the log
// was cut: then it is a copy that ends at the last head before the cut, and is empty if there is none.
func InPlace(t *auditstate.Tree) *auditstate.Tree {
	cut := cutOf(t)
	if cut == nil || t.Last() < cut.Seqs.From {
		return t
	}
	part := *t
	part.Head = auditstate.Head{Root: make([]byte, tlog.HashSize)}
	part.Earlier = slices.DeleteFunc(slices.Clone(t.Earlier), func(h auditstate.Head) bool { return t.First+uint64(h.Size) > cut.Seqs.From })
	if n := len(part.Earlier) - 1; n >= 0 {
		part.Head, part.Earlier = part.Earlier[n], part.Earlier[:n]
	}
	return &part
}

// dropDriftingDigests removes the digests of problems whose seqs a later tree uses again. Their lines are
// still being written, and each comparison would make a new finding.
func dropDriftingDigests(v *replica.View, t *auditstate.Tree, problems []wire.AuditProblem) {
	for _, later := range v.Trees.OfNode(t.Node) {
		for i, p := range problems {
			if later.Number > t.Number && later.First <= p.To {
				problems[i].Digest = ""
			}
		}
	}
}

// headBefore returns the longest authentic head of t that ends before seq cut, or nil. It comes from the
// tiles, if they lead to a later head, or from the statement of a directory that was put back.
func (s *Service) headBefore(v *replica.View, t *auditstate.Tree, cut uint64) (best *auditstate.Head) {
	if cut <= t.First {
		return nil
	}
	size, heads := int64(cut-t.First), append(slices.Clone(t.Earlier), t.Head)
	if stated := s.stated(v, t); stated.Size > 0 {
		heads = append(heads, auditstate.Head{Size: stated.Size, Root: stated.Root, Time: stated.Time.UnixNano()})
	}
	for _, h := range heads {
		if h.Size > size {
			_, root, err := s.log.Tree(t.ID).ProveTree(h.Tree(), size)
			if err != nil {
				continue
			}
			h = auditstate.Head{Size: size, Root: root[:], Time: h.Time}
		}
		if h.Number = 0; best == nil || h.Size > best.Size {
			best = &h
		}
	}
	return best
}
