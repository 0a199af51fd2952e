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
	"github.com/signet-kms/signet/kms/clock"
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

	if urgent {
		err := s.signPruning(s.node.Running, seqs)
		if err != nil && s.node.Running.Err() == nil {
			s.say.Warn("could not record that audit records will be pruned; retrying", "error", err)
		}
		return err == nil
	}

	return s.proposePruning(s.node.Running, seqs) == nil // Run logs why checkpoints fail
}

// proposePruning makes a checkpoint that declares the seqs as pruned.
func (s *Service) proposePruning(ctx context.Context, seqs audit.Span) error {
	ctx, cancel := context.WithTimeout(ctx, replica.WriteTimeout)
	defer cancel()

	v, err := s.latest(ctx)
	if err != nil {
		return err
	}
	if s.current(v) == nil {
		return errBusy
	}

	for _, t := range s.Local(v) {
		lost, err := s.lostBefore(s.node.Running, v, t, seqs.From)
		if err == nil {
			err = s.Report(s.node.Running, t, lost...)
		}
		if err != nil {
			return err
		}
	}

	s.notePruning(seqs.To)
	t, err := s.step(ctx)
	if err == nil && t.Pruned < seqs.To {
		return errBusy
	}
	return err
}

// lostBefore returns the records of t that precede the oldest segment, although they are neither pruned nor part of a
// finding. Once that segment is pruned, no comparison would look for them.
func (s *Service) lostBefore(
	ctx context.Context, v *replica.View, t *auditstate.Tree, oldest uint64,
) ([]auditstate.Problem, error) {
	pruned := s.recallPruning(v)

	var known []wire.AuditSeqs
	for _, f := range t.Findings {
		absent := f.Problem.Kind == wire.AuditRemoved || f.Problem.Kind == wire.AuditMissing
		if absent && f.Repaired == nil {
			known = append(known, wire.AuditSeqs(f.Problem.Seqs))
		}
	}

	gap := auditstate.Seqs{From: max(pruned+1, t.First), To: min(oldest-1, InPlace(t).Last())}
	result := new(merkle.Result)
	for _, seqs := range subtract(gap, known) {
		removed := wire.AuditProblem{Kind: wire.AuditRemoved, AuditSeqs: wire.AuditSeqs(seqs)}
		result.Problems = append(result.Problems, removed)
	}

	err := s.markMissing(ctx, result)
	return unknown(t, wire.AuditSeqs(gap), result.Problems...), err
}

// signPruning adds the pruned seqs, and any loss before them, to the signed statement in the audit directory. That
// needs neither a quorum nor space for Raft's log. The rest of the statement stays, because it may prove a fork.
func (s *Service) signPruning(ctx context.Context, seqs audit.Span) error {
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
		s.notePruning(seqs.To) // no tree covers the records yet
		return nil
	}

	var findings []wire.AuditFinding // reconcile reports them
	for _, t := range local {
		lost, err := s.lostBefore(ctx, v, t, seqs.From)
		if err != nil {
			return err
		}
		for _, p := range lost {
			findings = append(findings, wire.AuditFinding{Time: clock.Now().UTC(), AuditProblem: describeProblem(p)})
		}
	}

	t := local[len(local)-1]
	signed, err := Sign(v.State, t, func(d *wire.AuditTree) {
		if stated := s.stated(v, t); stated.ID != "" {
			*d = *stated
		}
		d.Pruned = max(d.Pruned, t.Pruned, seqs.To)
		d.Findings = append(d.Findings, findings...)
	})
	if err != nil {
		return err
	}
	if err := s.log.Tree(t.ID).CommitNote(auditproof.StatementFile, signed.Statement); err != nil {
		return err
	}

	s.notePruning(seqs.To)
	return nil
}

// recallPruning continues the pruning that an earlier process signed, but that the state lacks. It counts only records
// that are gone, because a log that was cut uses its seqs again. It returns the highest pruned seq.
func (s *Service) recallPruning(v *replica.View) uint64 {
	local := s.Local(v)
	if len(local) == 0 {
		return s.pruning.Load()
	}

	t := local[len(local)-1]
	if stated := s.stated(v, t); stated.Pruned > t.Pruned {
		s.notePruning(min(stated.Pruned, s.log.Extent().From-1))
	}
	return max(t.Pruned, s.pruning.Load())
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
