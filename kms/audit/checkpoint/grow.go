package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"filippo.io/torchwood"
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
	if cmd.Pruned > t.Pruned || len(cmd.ReadBack) > 0 {
		s.log.Prune()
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

// pruneTiles removes the tiles of leaves whose records are pruned, in all trees of this directory.
func (s *Service) pruneTiles(v *replica.View, current *auditstate.Tree) {
	if current.Pruned == 0 {
		return
	}
	on, err := s.log.Extent()
	if err != nil {
		return
	}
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

// pruned returns the highest seq that may be gone.
func (s *Service) pruned(current *auditstate.Tree) uint64 {
	return max(current.Pruned, s.pruning.Load())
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
