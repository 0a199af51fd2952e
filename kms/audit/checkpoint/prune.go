package checkpoint

import (
	"context"
	"errors"
	"slices"

	"filippo.io/torchwood"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// Pruned returns the highest seq that retention may have deleted by now. Pruning doesn't wait for readers, so ask after
// a record or a tile turned out to be missing, not before.
func (s *Service) Pruned() uint64 {
	pruned := s.pruning.Load()
	if v, err := s.view(); err == nil && s.current(v) != nil {
		pruned = max(pruned, s.current(v).Pruned)
	}
	return pruned
}

// notePruning has the next checkpoint declare the records up to seq as pruned.
func (s *Service) notePruning(seq uint64) {
	for old := s.pruning.Load(); old < seq; old = s.pruning.Load() {
		s.pruning.CompareAndSwap(old, seq)
	}
}

// announcePruning is the log's audit.Announcer. It agrees only once the cluster's state or a signed statement says that
// the records are pruned. Someone with only disk access can change neither (invariant 1), and nor can a sealed node.
func (s *Service) announcePruning(seqs audit.Span, urgent bool) bool {
	if _, err := s.view(); err != nil {
		return errors.Is(err, errs.ClusterLevel) || !s.log.HasTree()
	}

	ctx, cancel := context.WithTimeout(s.node.Running, finalWait)
	defer cancel()

	if err := s.reportGap(ctx, seqs.From); err != nil && !urgent {
		return false
	}
	s.notePruning(seqs.To)

	if urgent {
		err := s.signPruning(s.node.Running, seqs.To)
		if err != nil && s.node.Running.Err() == nil {
			s.say.Warn("could not record that audit records will be pruned; retrying", "error", err)
		}
		return err == nil
	}

	t, err := s.step(ctx)
	return err == nil && t.Pruned >= seqs.To
}

// reportGap records a finding if records before the oldest segment are gone although they weren't pruned. Once that
// segment is pruned, no comparison would look for them.
func (s *Service) reportGap(ctx context.Context, oldest uint64) error {
	if err := s.recallPruning(); err != nil || s.Pruned()+1 >= oldest {
		return err
	}

	v, err := s.latest(ctx)
	if err != nil {
		return err
	}
	if s.current(v) == nil {
		return errBusy // the first tree of this incarnation will say what is pruned
	}

	for _, t := range s.Local(v) {
		gap := wire.AuditSeqs{From: max(s.Pruned()+1, t.First), To: min(oldest-1, InPlace(t).Last())}
		if gap.From > gap.To {
			continue
		}

		result := &merkle.Result{Problems: []wire.AuditProblem{{Kind: wire.AuditRemoved, AuditSeqs: gap}}}
		if err := s.markMissing(s.node.Running, result); err != nil {
			return err
		}
		if err := s.Report(s.node.Running, t, unknown(t, gap, result.Problems...)...); err != nil {
			return err
		}
	}
	return nil
}

// signPruning adds the pruned seqs to the signed statement in the audit directory. That needs neither a quorum nor
// space for Raft's log. The rest of the statement stays as it is, because it may be evidence of a fork.
func (s *Service) signPruning(ctx context.Context, seq uint64) error {
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return errBusy
	}

	v, err := s.view()
	if err != nil {
		return err
	}
	local := s.Local(v)
	if len(local) == 0 {
		return nil // no tree covers the records
	}

	t := local[len(local)-1]
	signed, err := Sign(v.State, t, func(d *wire.AuditTree) {
		if stated := s.stated(v, t); stated.ID != "" {
			*d = *stated
		}
		d.Pruned = max(d.Pruned, t.Pruned, seq)
	})
	if err != nil {
		return err
	}

	store := s.log.Tree(t.ID)
	if err := store.WriteNote(auditproof.StatementFile, signed.Statement); err != nil {
		return err
	}
	return store.SyncNote(auditproof.StatementFile)
}

// recallPruning continues the pruning that an earlier process signed, but didn't get to tell the cluster about. It
// counts only records that are gone, because a log that was cut uses its seqs again.
func (s *Service) recallPruning() error {
	v, err := s.view()
	if err != nil {
		return err
	}

	if t := s.current(v); t != nil {
		if stated := s.stated(v, t); stated.Pruned > t.Pruned {
			s.notePruning(min(stated.Pruned, s.log.Extent().From-1))
		}
	}
	return nil
}

// pruneTiles removes the tiles of leaves whose records are pruned, in all trees of this directory.
func (s *Service) pruneTiles(v *replica.View, current *auditstate.Tree) {
	if current.Pruned == 0 {
		return
	}
	on := s.log.Extent()
	gone := min(current.Pruned, on.From-1)
	for _, t := range s.Local(v) {
		if gone < t.First {
			continue
		}
		keep := []int64{t.Head.Size}
		for _, h := range t.Earlier {
			keep = append(keep, h.Size)
		}
		if s.HeldSizes != nil {
			keep = append(keep, s.HeldSizes(t)...)
		}
		store, last := s.log.Tree(t.ID), s.tiles[t.ID]
		to := max(last.to, min(int64(gone-t.First+1), t.Head.Size))
		var err error
		if last.to < to {
			err = store.Prune(last.to, to, keep)
		}
		for _, size := range last.kept { // an earlier pass left their tiles
			if size < last.to && !slices.Contains(keep, size) {
				err = errors.Join(err, store.Prune(size, min(size+torchwood.TileWidth, to), keep))
			}
		}
		if err != nil {
			s.say.Warn("could not delete the hash files of pruned audit records", "error", err)
		}
		s.tiles[t.ID] = prunedTiles{to, keep}
	}
}

// prunedTiles describes the latest pass of pruneTiles over a tree.
type prunedTiles struct {
	to   int64   // the pass covered the leaves below this index
	kept []int64 // the tree sizes whose tiles it left
}
