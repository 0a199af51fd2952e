package checkpoint

import (
	"context"
	"crypto/hmac"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

const (
	// progressFile, beside the current tree's tiles, names the part that the self-check has reached.
	progressFile = "self-check"

	// maxProgressAge is how much progress someone can undo by putting back an earlier copy of that file.
	maxProgressAge = 24 * time.Hour
)

// part is a range of a tree that one comparison covers. from and to are those of Options.
type part struct {
	tree     *auditstate.Tree
	from, to uint64
}

func (p part) name() string { return fmt.Sprintf("%s/%d", p.tree.ID, p.from) }

// partsOf divides the records of t that follow seq pruned into parts of the given size. Neighbors share one record, so
// that no line can be inserted between them. A tree with fewer records is a single part.
func partsOf(t *auditstate.Tree, pruned, size uint64) []part {
	oldest := max(t.First, pruned+1)
	last := InPlace(t).Last()
	parts := []part{{tree: t}}
	if last < oldest+size {
		return parts
	}

	for end := oldest - (oldest-t.First)%size + size - 1; end < last; end += size {
		// Only a comparison of a whole finding can tell it from a new change, or see its repair.
		splitsFinding := slices.ContainsFunc(t.Findings, func(f auditstate.Finding) bool {
			open := f.Problem.Kind != wire.AuditForked && !f.Repaired.Covers(f.Problem.Seqs)
			return open && f.Problem.Seqs.From < end && end < f.Problem.Seqs.To
		})
		if splitsFinding {
			continue
		}

		parts[len(parts)-1].to = end
		parts = append(parts, part{tree: t, from: end})
	}
	return parts
}

// CheckInParts is Check for all Local trees, in parts of size records. It begins where an earlier call or an earlier
// process was interrupted, and wraps around, so frequent restarts can't keep any record from being compared. It returns
// the number of problems.
func (s *Service) CheckInParts(ctx context.Context, size uint64, o Options) (problems int, _ error) {
	v, err := s.view()
	if err != nil {
		return 0, err
	}
	current := s.current(v)
	if current == nil {
		return 0, errBusy
	}

	local := s.Local(v)
	var parts []part
	for _, t := range slices.Backward(local) {
		parts = append(parts, partsOf(t, s.Pruned(), size)...)
	}

	large := len(parts) > len(local)
	if large {
		start := s.startingPart(current, parts)
		parts = slices.Concat(parts[start:], parts[:start])
	}

	finished := map[*auditstate.Tree]bool{} // trees that a single comparison has covered
	rewritten := map[*auditstate.Tree]bool{}
	for _, p := range parts {
		pruned := p.to != 0 && p.to <= s.Pruned()
		if pruned || finished[p.tree] {
			continue
		}
		if large {
			s.saveProgress(current, p)
		}

		o.From = p.from
		o.To = p.to
		c, err := s.Check(ctx, p.tree, o)
		if err != nil {
			return 0, err
		}
		problems += len(c.Problems)
		finished[p.tree] = c.whole
		rewritten[p.tree] = rewritten[p.tree] || !c.derived
	}

	for _, t := range local {
		if !finished[t] {
			s.setLastCheck(&Check{Tree: t, Time: clock.Now(), derived: !rewritten[t]})
		}
	}
	return problems, nil
}

// startingPart returns the position of the part that progressFile names. If the file is missing, forged, or old, it
// picks a random part, so that someone with disk access can't steer the self-check away from an edit.
func (s *Service) startingPart(current *auditstate.Tree, parts []part) int {
	content, _ := s.log.Tree(current.ID).ReadNote(progressFile) // without it, the HMAC differs
	text, _, _ := strings.Cut(string(content), "\n")
	name, date, _ := strings.Cut(text, " ")
	saved, _ := time.Parse(time.RFC3339, date) // a malformed date is an old one

	authentic := hmac.Equal(content, s.authenticated(text))
	recent := clock.Now().Sub(saved).Abs() <= maxProgressAge
	position := slices.IndexFunc(parts, func(p part) bool { return p.name() == name })
	if authentic && recent {
		return max(position, 0) // a part that is gone has been pruned
	}
	return int(binary.BigEndian.Uint64(random.Bytes(8)) % uint64(len(parts)))
}

func (s *Service) saveProgress(current *auditstate.Tree, p part) {
	text := p.name() + " " + clock.Now().UTC().Format(time.RFC3339)

	if err := s.log.Tree(current.ID).WriteNote(progressFile, s.authenticated(text)); err != nil {
		s.say.Warn("could not save the progress of the audit log's self-check", "error", err)
	}
}

// authenticated returns a line of text, followed by a line with its HMAC.
func (s *Service) authenticated(text string) []byte {
	mac := s.log.Hash(audit.Domain{Kind: "self-check progress"}, []byte(text))

	return []byte(text + "\n" + mac + "\n")
}
