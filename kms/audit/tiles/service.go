package tiles

import (
	"context"
	"errors"
	"slices"
	"strings"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/audit/cosign"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/kms/state/feature"
)

// Service answers for the trees of all nodes. It is safe for concurrent use.
type Service struct {
	node        *node.Node
	checkpoints *checkpoint.Service
	cosign      *cosign.Service
	ask         *node.Question[question, answer]
}

type question struct {
	Tree string `json:"tree"`
	Tile string `json:"tile,omitempty"` // its path; empty for the checkpoint
}

// answer has the data, or one reason against it.
type answer struct {
	Data    []byte `json:"data,omitempty"`
	Absent  string `json:"absent,omitempty"`
	Damaged bool   `json:"damaged,omitzero"`
}

// New returns the service and registers its peer handler.
func New(n *node.Node, checkpoints *checkpoint.Service, cosigner *cosign.Service) *Service {
	s := &Service{node: n, checkpoints: checkpoints, cosign: cosigner}
	s.ask = node.NewQuestion(n, "audit-tile", s.own)
	return s
}

// Checkpoint returns the signed checkpoint of a tree, with its cosignatures. It requires read. Errors:
// errs.NotFound, errs.Busy, errs.ClusterLevel.
func (s *Service) Checkpoint(ctx context.Context, c *node.Call, tree string) ([]byte, error) {
	return s.read(ctx, c, "sys/audit-tiles/checkpoint", question{Tree: tree})
}

// Tile returns the hash tile with a path such as tile/0/x001/234.p/5. It requires read. Errors: those of
// Checkpoint, and errs.AuditContradicted.
func (s *Service) Tile(ctx context.Context, c *node.Call, tree, path string) ([]byte, error) {
	return s.read(ctx, c, "sys/audit-tiles/tile", question{tree, path})
}

func (s *Service) read(ctx context.Context, c *node.Call, name string, q question) (data []byte, err error) {
	err = s.node.Read(c, node.Operation{Name: name, Need: policy.Read}, func(*gate.Admission) error {
		if err := s.node.Replica.AwaitFeatureLevel(ctx, feature.AuditTrees); err != nil {
			return err
		}
		_, t, err := s.find(ctx, q.Tree, func(*auditstate.Tree) bool { return true })
		if err != nil {
			return err
		}
		if t == nil {
			return errs.Errorf(errs.NotFound, "no audit log tree has this ID; list the trees with GET sys/audit-log/trees")
		}
		members, err := s.node.Machine.Membership()
		if err != nil {
			return err
		}
		if m := members.Member(t.Node); m == nil || m.Removed {
			return errs.Errorf(errs.NotFound, "the hash tiles are unavailable because node %s was removed; "+
				"get its last checkpoint from sys/audit-log/trees", t.Node)
		}
		a, why := s.ask.Ask(ctx, t.Node, q)
		switch data = a.Data; {
		case why != "":
			return errs.Errorf(errs.Busy, "node %s, which stores this audit log tree, did not respond: %s", t.Node, why)
		case a.Absent != "":
			return errs.Errorf(errs.NotFound, "%s", a.Absent)
		case a.Damaged:
			return errs.Errorf(errs.AuditContradicted, "the hash tiles of node %s do not match its checkpoint; 'signet audit verify' rebuilds them from the records", t.Node)
		}
		return nil
	})
	return data, err
}

// find returns a tree, or nil. Unless this node's state has one that will do, it catches up with the leader.
func (s *Service) find(ctx context.Context, id string, willDo func(*auditstate.Tree) bool) (*replica.View, *auditstate.Tree, error) {
	if v := s.node.Replica.View(); v != nil {
		if t := v.Trees.ByID(id); t != nil && willDo(t) {
			return v, t, nil
		}
	}
	if err := s.node.Replica.AwaitFresh(ctx, 0, true); err != nil {
		return nil, nil, err
	}
	v := s.node.Replica.View()
	if v == nil {
		return nil, nil, errs.Sealed
	}
	return v, v.Trees.ByID(id), nil
}

// own is the side of the tree's node.
func (s *Service) own(ctx context.Context, q question) (answer, error) {
	tile, ok := parseTile(q.Tile)
	switch {
	case strings.HasPrefix(q.Tile, "tile/entries/"):
		return answer{Absent: "Signet doesn't serve entry bundles; get the records with 'signet audit search' or from an audit sink"}, nil
	case q.Tile != "" && !ok:
		return answer{Absent: "the tile path is invalid; valid examples are tile/0/000, tile/0/x001/234, and tile/1/000.p/5"}, nil
	}
	v, t, err := s.find(ctx, q.Tree, func(t *auditstate.Tree) bool { return ok && merkle.InTree(tile, t.Head.Size) })
	if err != nil {
		return answer{}, err
	}
	local := s.checkpoints.Local(v)
	switch {
	case !slices.Contains(local, t):
		return answer{Absent: "the node no longer has the directory of this tree; sys/audit-log/trees has its last checkpoint"}, nil
	case q.Tile == "":
		c := s.cosign.Settled(t)
		signed, err := checkpoint.Sign(v.State, c.Tree, nil)
		if err != nil {
			return answer{}, err
		}
		return answer{Data: append(signed.Checkpoint, c.Cosignatures...)}, nil
	case !merkle.InTree(tile, t.Head.Size):
		return answer{Absent: "this tile isn't covered by a checkpoint yet"}, nil
	}
	data, err := s.node.Audit.Tree(t.ID).ProvenTile(t.Head.Tree(), tile)
	switch {
	case !errors.Is(err, merkle.ErrTiles):
		return answer{Data: data}, err
	case t.First+uint64(tile.N+1)<<(tile.H*(tile.L+1))-1 <= s.checkpoints.Pruned():
		return answer{Absent: "the tile was pruned with its records"}, nil
	}
	return answer{Damaged: true}, nil
}

// parseTile accepts only the one path that a hash tile has.
func parseTile(path string) (tlog.Tile, bool) {
	tile, err := torchwood.ParseTilePath(path)
	return tile, err == nil && tile.L >= 0 && torchwood.TilePath(tile) == path
}
