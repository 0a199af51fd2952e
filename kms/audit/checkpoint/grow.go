package checkpoint

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

var errBusy = errs.Errorf(errs.Busy, "the node is still hashing recent audit records; try again in a moment")

// step makes one checkpoint. It keeps nothing of the tree in memory: every step starts from the head
// that the cluster holds, so the first one after a crash is like any other.
func (s *Service) step(ctx context.Context) (*auditstate.Tree, error) {
	if _, err := s.view(); err != nil {
		return nil, err
	}
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return nil, errBusy
	}
	v, err := s.view()
	if err != nil {
		return nil, err
	}
	t := s.current(v)
	if t != nil {
		_ = s.log.Tree(t.ID).Reserve() // for signPruning; on a full disk, the next step tries again
	}
	if t == nil || t != s.published || t.Last() < s.log.Committed() || t.Pruned < min(s.pruning.Load(), t.Last()) ||
		s.appended != s.log.Appended() {
		if v, err = s.latest(ctx); err == nil {
			v, err = s.reportAppended(ctx, v)
		}
		if err == nil {
			v, err = s.grow(ctx, v)
		}
		if err == nil {
			v, err = s.reconcile(ctx, v)
		}
		if err != nil {
			return nil, err
		}
		t = s.current(v)
	}
	s.pruneTiles(v, t)
	return t, s.publish(v, t)
}

func (s *Service) current(v *replica.View) *auditstate.Tree {
	return v.Trees.Current(s.self.NodeID, s.self.Incarnation)
}

// grow adds the synced records to the tree, and proposes its new head.
func (s *Service) grow(ctx context.Context, v *replica.View) (*replica.View, error) {
	s.recallPruning(v)

	v, edge, err := s.resume(ctx, v)
	if err != nil {
		return nil, err
	}
	t := s.current(v)
	store := s.log.Tree(t.ID)
	cmd := &auditstate.Checkpoint{Tree: t.ID, From: t.Head.Size}
	if cmd.ReadBack, err = s.addLeaves(ctx, t, edge, store); err == nil {
		err = store.SaveEdge(edge)
	}
	if err != nil {
		return nil, fmt.Errorf("writing the hash tiles: %w", err)
	}
	head := edge.Tree()
	cmd.Size, cmd.Root, cmd.Pruned = head.N, head.Hash[:], min(s.pruning.Load(), t.First+uint64(head.N)-1)
	if head.N == 0 || head.N == t.Head.Size && cmd.Pruned <= t.Pruned {
		return v, nil
	}
	proof, _, err := store.ProveTree(head, t.Head.Size)
	if err != nil {
		return nil, err
	}
	for _, h := range proof {
		cmd.Proof = append(cmd.Proof, h[:])
	}
	if v, err = s.propose(ctx, cmd); err != nil {
		return nil, err
	}
	if cmd.Pruned > t.Pruned || t.Head.Size == 0 || len(cmd.ReadBack) > 0 {
		s.log.Prune() // it may have been waiting for this checkpoint
	}
	return v, nil
}

// addLeaves extends edge to the last synced record: after a power cut, later seqs are used again. It
// returns the seqs that were not in memory, apart from adopted ones. It reads those from disk, unless
// another program is known to have written there: then they get placeholders.
func (s *Service) addLeaves(ctx context.Context, t *auditstate.Tree, edge *merkle.Edge, store merkle.Store) (readBack []auditstate.Seqs, err error) {
	last, budget, foreign := s.log.Sync(), uint64(maxReadBack), foreignFrom(t)
	next := func() uint64 { return t.First + uint64(edge.Size()) }
	for _, run := range append(s.log.Leaves(t.Last()), audit.Leaves{First: last + 1}) {
		from, end := next(), min(run.First-1, last)
		if to := min(end, from+budget-1, foreign-1); from <= to {
			if err := s.readBack(ctx, audit.Span{From: from, To: to}, edge, store); err != nil {
				return nil, err
			}
			budget -= to - from + 1
		}
		for foreign <= next() && next() <= end {
			if err := edge.Add(tlog.RecordHash(merkle.Placeholder(next())), store.Save); err != nil {
				return nil, err
			}
		}
		if to := next() - 1; from <= to && to > t.Adopted {
			readBack = append(readBack, auditstate.Seqs{From: max(from, t.Adopted+1), To: to})
		}
		for next() >= run.First && next()-run.First < uint64(len(run.Hashes)) && next() <= last {
			if err := edge.Add(run.Hashes[next()-run.First], store.Save); err != nil {
				return nil, err
			}
		}
	}
	return readBack, nil
}

// readBack adds records from disk. Those that are not there get placeholders.
func (s *Service) readBack(ctx context.Context, seqs audit.Span, edge *merkle.Edge, store merkle.Store) error {
	r := s.log.NewReader(seqs.From)
	for seq := seqs.From; seq <= seqs.To; {
		e, err := r.Next(ctx)
		if err == nil && e.Hole == nil {
			err = edge.Add(tlog.RecordHash(e.Line), store.Save)
			seq++
		}
		for ; err == nil && e.Hole != nil && seq <= min(e.Hole.To, seqs.To); seq++ {
			err = edge.Add(tlog.RecordHash(merkle.Placeholder(seq)), store.Save)
		}
		if ctx.Err() != nil {
			return errBusy
		} else if err != nil {
			return err
		}
	}
	return nil
}

// Local returns the trees whose files this node should have, oldest first: its current one, and
// earlier ones of the same audit directory. The state decides that where it can, so that deleting a
// tree's directory does not end its checks.
func (s *Service) Local(v *replica.View) (trees []*auditstate.Tree) {
	current := s.current(v)
	var next *auditstate.Tree
	for _, t := range slices.Backward(v.Trees.OfNode(s.self.NodeID)) {
		if t == current || next != nil && sameDirectory(t, next) || s.log.Tree(t.ID).Exists() {
			trees, next = append(trees, t), t
		}
	}
	slices.Reverse(trees)
	return trees
}

// sameDirectory reports whether next began in the audit directory of t.
func sameDirectory(t, next *auditstate.Tree) bool {
	if next.Previous == "" { // a new incarnation: see firstTree
		return !t.Ended && next.First == t.Last()+1 && next.Pruned < t.Last()
	}
	return next.Previous == t.ID && !slices.ContainsFunc(t.Findings, func(f auditstate.Finding) bool { return f.Problem.Kind == wire.AuditReplaced })
}
