package proof

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Consistency returns the proof between two sizes of a tree, or the reason for which its node has
// none. It requires update. Errors: errs.BadRequest, errs.ClusterLevel.
func (s *Service) Consistency(ctx context.Context, c *node.Call, req wire.AuditConsistencyRequest) (out wire.AuditConsistency, err error) {
	err = s.read(ctx, c, node.Operation{Name: "sys/audit-log/consistency", Need: policy.Update}, func(*gate.Admission) error {
		v, err := s.latest(ctx)
		if err != nil {
			return err
		}
		t := v.Trees.ByID(req.Tree)
		switch {
		case t == nil:
			return errs.Errorf(errs.BadRequest, "no audit log tree has the ID %s; list the trees with GET sys/audit-log/trees", stateerr.Quote(gate.Scrub(req.Tree)))
		case req.From < 1 || req.To < req.From || req.To > t.Head.Size:
			return errs.Errorf(errs.BadRequest, "'from' and 'to' must be tree sizes with 0 < from <= to <= %d", t.Head.Size)
		}
		var why string
		if out, why = s.askConsistency.Ask(ctx, t.Node, req); why != "" {
			out.Why = why
		}
		return nil
	})
	return out, err
}

// ownConsistency is one node's side of Consistency.
func (s *Service) ownConsistency(ctx context.Context, req wire.AuditConsistencyRequest) (out wire.AuditConsistency, err error) {
	v, err := s.latest(ctx)
	if err != nil {
		return out, err
	}
	t, local := v.Trees.ByID(req.Tree), s.checkpoints.Local(v)
	if !slices.Contains(local, t) || req.From < 1 || req.To < req.From || req.To > t.Head.Size {
		return wire.AuditConsistency{Why: wire.AuditNodeReplaced}, nil
	}
	var proof tlog.TreeProof
	pruned := func() bool { return t.First+uint64(req.From)-1 <= s.checkpoints.Pruned() }
	repairable := func() bool { return !pruned() && checkpoint.InPlace(t) == t }
	err = s.withTiles(ctx, t, repairable, func(store merkle.Store) error {
		_, root, err := store.ProveTree(t.Head.Tree(), req.To)
		if err == nil {
			proof, _, err = store.ProveTree(tlog.Tree{N: req.To, Hash: root}, req.From)
		}
		return err
	})
	switch {
	case errors.Is(err, errs.Busy):
		return wire.AuditConsistency{Why: wire.AuditNodeUnavailable}, nil
	case errors.Is(err, merkle.ErrTiles) && pruned():
		return wire.AuditConsistency{Why: wire.AuditPruned}, nil
	case errors.Is(err, merkle.ErrTiles):
		return wire.AuditConsistency{Why: wire.AuditRewritten}, nil
	}
	for _, h := range proof {
		out.Proof = append(out.Proof, h[:])
	}
	return out, err
}
