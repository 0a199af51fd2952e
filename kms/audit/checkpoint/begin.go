package checkpoint

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// opTree is the first record of a tree that follows one that could not be continued.
const opTree = "audit/tree"

// resume returns the right edge of this node's tree. It begins a tree if there is none, or if the one
// there is cannot be continued.
func (s *Service) resume(ctx context.Context, v *replica.View) (*replica.View, *merkle.Edge, error) {
	t := s.current(v)
	if s.beginning != nil && v.Trees.ByID(s.beginning.ID) != nil {
		s.resumed, s.beginning = s.beginning.ID, nil
	}
	switch {
	case s.beginning != nil: // its proposal failed, and its first record is written
	case t == nil:
		s.beginning = s.firstTree(v)
	default:
		edge, problem, err := s.edgeOf(ctx, v, t)
		if err != nil || problem == nil {
			return v, edge, err
		}
		if s.beginning, err = s.nextTree(v, t, problem); err != nil {
			return nil, nil, err
		}
	}
	v, err := s.propose(ctx, s.beginning)
	if translate.Refusal(err) != "" {
		s.beginning = nil
	}
	if err != nil {
		return nil, nil, err
	}
	s.resumed, s.beginning = s.beginning.ID, nil
	return v, new(merkle.Edge), nil
}

// edgeOf loads the right edge of t, after rebuilding it if necessary, or returns why t cannot be continued.
func (s *Service) edgeOf(ctx context.Context, v *replica.View, t *auditstate.Tree) (*merkle.Edge, *auditstate.Problem, error) {
	store := s.log.Tree(t.ID)
	gone := t.Head.Size > 0 && !store.Exists()
	problem := func(kind string, from uint64) (*merkle.Edge, *auditstate.Problem, error) {
		if gone {
			kind, from = wire.AuditReplaced, t.First
		}
		return nil, &auditstate.Problem{Kind: kind, Seqs: auditstate.Seqs{From: min(from, t.Last()), To: t.Last()}}, nil
	}
	if found := s.log.Found(); s.resumed != t.ID && found < t.Last() {
		return problem(wire.AuditCut, found+1)
	} else if s.resumed != t.ID && found > max(t.Last(), t.Adopted)+maxUnhashed { // each would get a leaf, if only a placeholder
		detail := fmt.Sprintf("the log claims more than %d records after its last checkpoint", maxUnhashed)
		return nil, &auditstate.Problem{Kind: wire.AuditRemoved, Seqs: auditstate.Seqs{From: t.Last() + 1, To: found}, Detail: detail}, nil
	}
	edge, err := store.Edge(t.Head.Tree())
	if errors.Is(err, merkle.ErrTiles) {
		var c *Check
		if c, err = s.rebuild(ctx, v, t); err != nil {
			return nil, nil, err
		} else if c.tilesErr != nil {
			return nil, nil, fmt.Errorf("rebuilding the hash tiles: %w", c.tilesErr)
		}
		if edge, err = store.Edge(t.Head.Tree()); errors.Is(err, merkle.ErrTiles) {
			for _, p := range slices.Backward(c.Problems) {
				if p.Kind == wire.AuditRewritten && !gone {
					return nil, new(storeProblem(p)), nil
				}
			}
			return problem(wire.AuditRewritten, t.First)
		}
	}
	if err == nil {
		s.resumed = t.ID
	}
	return edge, nil, err
}

// rebuild restores the tiles from the records: from the latest earlier head that the tiles still lead
// to, and if that does not do, from the oldest record.
func (s *Service) rebuild(ctx context.Context, v *replica.View, t *auditstate.Tree) (*Check, error) {
	s.say.Warn("the hash tiles of the audit log do not match its checkpoint; rebuilding them from the records", "tree", t.ID)
	for _, h := range slices.Backward(t.Earlier) {
		if _, err := s.log.Tree(t.ID).Edge(h.Tree()); err == nil {
			if c, err := s.compare(ctx, v, t, Options{From: t.First + uint64(h.Size)}); err != nil || c.derived {
				return c, err
			}
			break
		}
	}
	return s.compare(ctx, v, t, Options{})
}

func (s *Service) newTree() *auditstate.BeginTree {
	return &auditstate.BeginTree{ID: hex.EncodeToString(random.Bytes(8)), Node: s.self.NodeID, Incarnation: s.self.Incarnation}
}

// firstTree plans the first tree of this incarnation of the node. It adopts the records on disk that
// no other tree has.
func (s *Service) firstTree(v *replica.View) *auditstate.BeginTree {
	on := s.log.Extent()
	begin := s.newTree()
	begin.First, begin.Pruned = on.From, on.From-1
	if earlier := s.Local(v); len(earlier) > 0 {
		t := earlier[len(earlier)-1]
		begin.First, begin.Pruned = max(on.From, min(t.Last(), s.log.Found())+1), min(s.recallPruning(v), on.From-1)
	}
	begin.Adopted = on.To
	if own := s.log.Leaves(0); len(own) > 0 {
		begin.Adopted = own[0].First - 1
	}
	if begin.Adopted < begin.First {
		begin.Adopted = 0
	}
	return begin
}

// nextTree plans the tree that follows t, and writes its first record. It takes no record from disk,
// since whoever ended t may have written it.
func (s *Service) nextTree(v *replica.View, t *auditstate.Tree, problem *auditstate.Problem) (*auditstate.BeginTree, error) {
	on := s.log.Extent()
	begin := s.newTree()
	first := &audit.Record{
		Type: audit.TypeNode, Operation: opTree, Outcome: audit.OutcomeOK, Detail: describeProblem(*problem).String(),
		Fields: map[string]string{
			"origin": origin(v.Cluster.ID, begin.Node, begin.ID), "previous_origin": origin(v.Cluster.ID, t.Node, t.ID),
			"previous_size": strconv.FormatInt(t.Head.Size, 10), "previous_root": base64.StdEncoding.EncodeToString(t.Head.Root),
		},
	}
	if err := s.log.Append(first); err != nil {
		return nil, translate.Error(err)
	}
	s.say.Error("the audit log contradicts its checkpoint and may have been tampered with; "+
		"starting a new hash tree; run 'signet audit verify'", "tree", t.ID, "finding", first.Detail)
	begin.First, begin.Pruned, begin.Previous, begin.Finding = first.Seq, min(s.recallPruning(v), on.From-1), t.ID, problem
	if problem.Kind == wire.AuditCut {
		begin.Kept = s.headBefore(v, t, problem.Seqs.From)
	}
	return begin, nil
}
