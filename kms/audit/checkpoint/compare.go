package checkpoint

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// compare is Check without findings. It reads the records once, or twice if it has to repair tiles.
func (s *Service) compare(ctx context.Context, v *replica.View, t *auditstate.Tree, o Options) (*Check, error) {
	prunedBefore := s.recallPruning(v) // still known if the node is sealed meanwhile
	pruned := func() uint64 { return max(prunedBefore, s.Pruned()) }

	heads := s.headsTo(v, t, o.To)
	var tilesErr error
	pass := func(from uint64, repair *merkle.Result) (*merkle.Result, error) {
		c := s.log.Tree(t.ID).Compare(t.First, from, heads)
		c.FollowPruning(pruned)
		c.Repair(repair)

		pace := audit.Pace{Yield: o.Paced, Pause: o.pause}
		err := s.log.Lines(ctx, audit.Span(c.Seqs()), pace, func(seq uint64, line []byte) {
			c.Line(seq, line)
			if o.Visit != nil && c.Seqs().Has(seq) {
				o.Visit(seq, line)
			}
		})
		if err != nil {
			return nil, err
		}

		// Whoever changes a record must not get away by blocking a tile, or by filling the disk.
		r, err := c.Finish()
		tilesErr = cmp.Or(tilesErr, err)
		if r.Derived || repair != nil || audit.Unreadable(err) {
			return r, nil
		}
		return r, err
	}

	from := max(o.From, pruned()+1)
	r, err := pass(from, nil)
	if err == nil && r.Stale && r.Derived {
		_, err = pass(r.Seqs.From, r)
	}
	if err == nil {
		err = s.markMissing(ctx, r)
	}
	if err != nil {
		return nil, err
	}

	dropDriftingDigests(v, t, r.Problems)
	if cut := cutOf(t); cut != nil && cut.Seqs.To >= from {
		r.Problems = append(r.Problems, describeProblem(*cut))
	}
	return &Check{
		Tree:     t,
		Time:     clock.Now(),
		Seqs:     r.Seqs,
		Problems: r.Problems,
		Unhashed: r.Unhashed,
		whole:    o.From <= t.First && o.To == 0,
		derived:  r.Derived,
		tilesErr: tilesErr,
	}, nil
}

// headsTo returns the authentic heads of t up to seq to, or all of them for 0. Known heads can be months apart, so the
// last one is proved from the tiles. If they can't prove it, the next known head takes its place.
func (s *Service) headsTo(v *replica.View, t *auditstate.Tree, to uint64) []tlog.Tree {
	heads := auditproof.Heads(s.described(v, t))
	size := int64(to - t.First + 1)
	last := slices.IndexFunc(heads, func(h tlog.Tree) bool { return h.N >= size })
	if to < t.First || last < 0 {
		return heads
	}

	if _, root, err := s.log.Tree(t.ID).ProveTree(heads[last], size); err == nil {
		heads[last] = tlog.Tree{N: size, Hash: root}
	}
	return heads[:last+1]
}

// markMissing sorts out the removed records that the log lists as missing.
func (s *Service) markMissing(ctx context.Context, r *merkle.Result) error {
	var gaps audit.Span
	for _, p := range r.Problems {
		if p.Kind == wire.AuditRemoved {
			if gaps.To = p.To; gaps.From == 0 {
				gaps.From = p.From
			}
		}
	}
	if gaps.From == 0 {
		return nil
	}
	missing, err := s.log.RecordedMissing(ctx, gaps)
	for _, seqs := range missing {
		r.Reclassify(wire.AuditSeqs(seqs), wire.AuditMissing)
	}
	if err != nil && ctx.Err() == nil { // a file that stops the search must not stop the finding
		s.say.Warn("could not check the audit log for reports of missing records", "error", err)
	}
	return ctx.Err()
}
