package proof

import (
	"cmp"
	"context"
	"slices"

	"github.com/signet-kms/signet/client/wire"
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

type logsQuestion struct {
	Checkpoint bool `json:"checkpoint"` // make one first, and keep its tile
}

// Logs lists all trees. It requires read. Error: errs.ClusterLevel.
func (s *Service) Logs(ctx context.Context, c *node.Call) (wire.AuditLogs, error) {
	return s.logs(ctx, c, node.Operation{Name: "sys/audit-log/trees", Need: policy.Read}, logsQuestion{})
}

// Checkpoint is Logs after each node has made a checkpoint, whose tile pruning then leaves. It requires update.
func (s *Service) Checkpoint(ctx context.Context, c *node.Call, _ struct{}) (wire.AuditLogs, error) {
	return s.logs(ctx, c, node.Operation{Name: "sys/audit-log/checkpoint", Need: policy.Update}, logsQuestion{Checkpoint: true})
}

func (s *Service) logs(ctx context.Context, c *node.Call, op node.Operation, q logsQuestion) (out wire.AuditLogs, err error) {
	err = s.read(ctx, c, op, func(*gate.Admission) error {
		answers, err := s.askLogs.AskAll(ctx, q)
		if err == nil {
			out.Logs, out.Without, err = collect(ctx, s, answers, func(l *wire.AuditLog) *wire.AuditLog { return l })
		}
		for _, l := range out.Logs {
			if q.Checkpoint && l.State == wire.AuditTreeActive {
				c.Warn(cosign.Warnings(l.NodeID, l.Witnesses)...)
			}
		}
		return err
	})
	return out, err
}

// read is Node.Read for an operation that needs the trees.
func (s *Service) read(ctx context.Context, c *node.Call, op node.Operation, do func(*gate.Admission) error) error {
	return s.node.Read(c, op, func(a *gate.Admission) error {
		if err := s.node.Replica.AwaitFeatureLevel(ctx, feature.AuditTrees); err != nil {
			return err
		}
		return do(a)
	})
}

// view returns this node's newest state.
func (s *Service) view() (*replica.View, error) {
	if v := s.node.Replica.View(); v != nil {
		return v, nil
	}
	return nil, errs.Sealed
}

// latest is view after this node has caught up with the leader.
func (s *Service) latest(ctx context.Context) (*replica.View, error) {
	if err := s.node.Replica.AwaitFresh(ctx, 0, true); err != nil {
		return nil, err
	}
	return s.view()
}

// collect returns an entry for every tree of the cluster: its node's answer, or else what the state has.
// The findings always come from the leader's state, so that a node cannot hide them. It also returns
// the members without a tree.
func collect[T any](ctx context.Context, s *Service, answers []node.Answer[[]T], logOf func(*T) *wire.AuditLog) (all []T, without []string, err error) {
	v, err := s.latest(ctx)
	if err != nil {
		return nil, nil, err
	}
	for _, a := range answers {
		if !a.Member.Removed && v.Trees.Current(a.Member.NodeID, a.Member.Incarnation) == nil {
			without = append(without, a.Member.NodeID)
		}
	}
	for _, t := range v.Trees.All() {
		var a node.Answer[[]T]
		if i := slices.IndexFunc(answers, func(a node.Answer[[]T]) bool { return a.Member.NodeID == t.Node }); i >= 0 {
			a = answers[i]
		}
		state, gone := wire.AuditTreeActive, wire.AuditNodeReplaced
		switch {
		case a.Member.Removed || a.Member.Incarnation != t.Incarnation:
			state, gone = wire.AuditTreeRemoved, wire.AuditNodeRemoved
		case t.Ended:
			state = wire.AuditTreeEnded
		default:
			gone = wire.AuditNodeSilent // the tree began after the node had answered
		}
		held, err := signedLog(v, t)
		if err != nil {
			return nil, nil, err
		}
		var entry T
		if i := slices.IndexFunc(a.Value, func(e T) bool { return logOf(&e).ID == t.ID }); i >= 0 {
			entry = a.Value[i]
		} else {
			if held.Why = gone; state != wire.AuditTreeRemoved {
				held.Why = cmp.Or(a.Why, gone)
			}
			*logOf(&entry) = held
		}
		logOf(&entry).State, logOf(&entry).Findings = state, held.Findings
		all = append(all, entry)
	}
	return all, without, nil
}

func signedLog(v *replica.View, t *auditstate.Tree) (wire.AuditLog, error) {
	signed, err := checkpoint.Sign(v.State, t, nil)
	if err != nil {
		return wire.AuditLog{}, err
	}
	return wire.AuditLog{AuditTree: *checkpoint.Describe(v.State, t), Key: signed.Key, Checkpoint: string(signed.Checkpoint)}, nil
}

// ownLogs is one node's side of Logs and Checkpoint.
func (s *Service) ownLogs(ctx context.Context, q logsQuestion) (logs []wire.AuditLog, err error) {
	if q.Checkpoint || !s.checkpoints.Begun() {
		if _, err := s.checkpoints.Checkpoint(ctx); err != nil {
			return nil, err
		}
	}
	v, err := s.view()
	if err != nil {
		return nil, err
	}
	local := s.checkpoints.Local(v)
	var awaited []cosign.Cosigned
	if q.Checkpoint {
		awaited = s.cosign.Await(ctx, local...)
	}
	for i, t := range local {
		c := s.cosign.Now(t)
		if q.Checkpoint {
			c = awaited[i]
		}
		l, err := s.ownLog(v, c)
		if err == nil && q.Checkpoint {
			err = s.node.Audit.Tree(t.ID).Keep(l.Size)
		}
		if err != nil {
			return nil, err
		}
		logs = append(logs, l)
	}
	return logs, nil
}

// ownLog describes a tree of this node, without its findings.
func (s *Service) ownLog(v *replica.View, c cosign.Cosigned) (wire.AuditLog, error) {
	t := c.Tree
	l, err := signedLog(v, t)
	l.Checkpoint, l.Witnesses = l.Checkpoint+string(c.Cosignatures), c.Witnesses
	if l.Findings = nil; !t.Ended && t.Incarnation == s.node.Store.Identity().Incarnation {
		l.Committed, l.Waiting = s.node.Audit.Committed(), s.checkpoints.Waiting().UTC()
	}
	if c := s.checkpoints.LastCheck(t.ID); c != nil {
		l.Checked = c.Time.UTC()
	}
	return l, err
}
