package members

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal/barrier"
)

// RemoveMember takes a node out of the cluster for good: its data can come back only
// as another incarnation, through a join token. It returns when the node can serve
// nothing any more. Any other node takes the call. It needs update and sudo on
// sys/storage/raft/remove-peer. Errors: errs.NotFound, errs.BadRequest for the last voter,
// for a vote without which there is no majority, and for the node that is asked;
// errs.NoLeader.
func (s *Service) RemoveMember(ctx context.Context, c *node.Call, req wire.MemberRequest) error {
	return s.changeMember(ctx, c, "sys/storage/raft/remove-peer", memberRemove, req.ServerID)
}

// PromoteMember gives a replica a vote, as soon as it has caught up. Any node takes
// the call. It needs update and sudo on sys/storage/raft/promote. Errors: errs.NotFound,
// errs.NoLeader.
func (s *Service) PromoteMember(ctx context.Context, c *node.Call, req wire.MemberRequest) error {
	return s.changeMember(ctx, c, "sys/storage/raft/promote", memberPromote, req.ServerID)
}

// DemoteMember takes a voter's vote; it serves on as a replica. Any node takes the
// call. It needs update and sudo on sys/storage/raft/demote. Errors: errs.NotFound,
// errs.BadRequest as for RemoveMember, errs.NoLeader.
func (s *Service) DemoteMember(ctx context.Context, c *node.Call, req wire.MemberRequest) error {
	return s.changeMember(ctx, c, "sys/storage/raft/demote", memberDemote, req.ServerID)
}

// changeMember decides and records a change of a member here, and has the leader make
// it, which writes a record of its own that names this node.
func (s *Service) changeMember(ctx context.Context, c *node.Call, operation, what, nodeID string) error {
	if err := s.node.Fence(ctx, c); err != nil {
		s.node.Reject(c.Origin, c, err)
		return err
	}
	a, err := s.node.Admit(c, node.Operation{Name: operation, Need: policy.Update | policy.Sudo})
	if err != nil {
		return err
	}
	a.Note("node_id", nodeID)
	if _, again, err := c.Repeated(a); again {
		if err == nil {
			err = s.node.AwaitBarrier(ctx, c)
		}
		return s.node.Finish(c, a, err)
	}
	if what == memberRemove && nodeID == s.store.Identity().NodeID {
		err := fmt.Errorf("%w: node %s is the one that was asked, and would not hear what came of it: ask another node of the cluster", errs.BadRequest, nodeID)
		return errs.First(s.node.Record(a, err), err)
	}
	id := random.ProposalID()
	if err := translate.Error(a.Intent(hex.EncodeToString(id))); err != nil {
		return err
	}
	ctx, cancel := replica.Detach(ctx)
	defer cancel()
	change := newMemberChange(c, what, nodeID)
	change.Proposal, change.Once = id, c.Once
	err = s.atLeader(ctx, change, func(m *memberChange) error {
		var err error
		c.Replayed, err = s.changeHere(ctx, m)
		return err
	})
	err = translate.Error(err)
	if closeErr := s.node.Record(a, err); closeErr != nil && err == nil {
		err = c.WarnUnrecorded("the change", closeErr)
	}
	return err
}

// Transfer hands the lead to another voter; to the one that is furthest when req.ServerID
// is empty. Requests under way finish. Any node takes the call. It needs update and
// sudo on sys/step-down. Errors: errs.NotFound, errs.BadRequest, errs.Busy, errs.NoLeader.
func (s *Service) Transfer(ctx context.Context, c *node.Call, req wire.StepDownRequest) error {
	a, err := s.node.Admit(c, node.Operation{Name: "sys/step-down", Need: policy.Update | policy.Sudo, DeferAudit: true})
	if err != nil {
		return err
	}
	a.Note("to", req.ServerID)
	ctx, cancel := replica.Detach(ctx)
	defer cancel()
	err = s.atLeader(ctx, newMemberChange(c, memberLead, req.ServerID), func(m *memberChange) error {
		return s.leadFor(ctx, m)
	})
	err = translate.Error(err)
	return errs.First(s.node.Record(a, err), err) // nothing to withhold: the lead has gone
}

// memberChange is what a member asks the leader to do for one of its callers.
type memberChange struct {
	What     string       `json:"what"`
	NodeID   string       `json:"node_id"`
	Proposal []byte       `json:"proposal,omitempty"`
	Once     *stored.Once `json:"once,omitempty"`
	Origin   node.Origin  `json:"origin"`
	Name     string       `json:"name"`             // the caller's, for the leader's record
	Accessor string       `json:"accessor"`         // the caller's
	Caller   []byte       `json:"caller"`           // see Call.authority
	Rights   uint64       `json:"rights,omitempty"` // see Call.rights; 0 from a node of feature level 1

	minVoters int  // of those that are left when a vote is taken; 0 for any majority
	begun     bool // raft's configuration has the change, so it is completed whatever becomes of the caller
}

func newMemberChange(c *node.Call, what, nodeID string) *memberChange {
	return &memberChange{What: what, NodeID: nodeID, Origin: c.Origin, Name: c.Caller.DisplayName, Accessor: c.Caller.Accessor, Caller: c.Authority(), Rights: c.Rights()}
}

// memberChanged is the leader's answer.
type memberChanged struct {
	Index uint64 `json:"index"` // of the leader's state with the change in it
}

// leaderTime is how long a change of a member waits for a leader.
const leaderTime = 6 * time.Second

// atLeader does something here if this node leads, and asks the leader otherwise;
// again, as long as there is none: an answer errs.NoLeader says that nothing was done.
func (s *Service) atLeader(ctx context.Context, m *memberChange, here func(*memberChange) error) error {
	for started := time.Now(); ; {
		leader := s.replica.RemoteLeader()
		var err error
		if leader == "" {
			err = here(m)
		} else {
			err = s.askChange(ctx, leader, m)
		}
		if !errors.Is(err, errs.NoLeader) || time.Since(started) > leaderTime || ctx.Err() != nil {
			return err
		}
		clock.Sleep(ctx, 50*time.Millisecond)
	}
}

// askChange is one request to the leader. The change is in this node's state when it
// returns nil, if it is one of the state.
func (s *Service) askChange(ctx context.Context, leader string, m *memberChange) error {
	body, err := json.Marshal(m)
	if err != nil {
		return err
	}
	sealed, err := s.proposer.SealMessage(memberName, body)
	if err != nil {
		return err
	}
	b, err := s.proposer.AskLeader(ctx, leader, opMember, sealed)
	refusal := (*raftstore.PeerError)(nil)
	switch {
	case err == nil:
		var done memberChanged
		if json.Unmarshal(b, &done) != nil {
			return errs.OutcomeUnknown
		}
		_ = s.replica.AwaitIndex(ctx, done.Index) // it is done, whether this node sees it yet or not
		return nil
	case errors.Is(err, raftstore.ErrNotDelivered):
		return fmt.Errorf("%w: %w", errs.NoLeader, replica.ErrForwarding)
	case !errors.As(err, &refusal):
		return errs.Errorf(errs.OutcomeUnknown, "the leader, node %s, did not answer; list the nodes before trying again", leader)
	case refusal.Code == replica.CodeNotProposed || refusal.Code == "not_ready" || refusal.Code == errs.NoLease.Code():
		return errs.Errorf(errs.NoLeader, "the leader, node %s: %s", leader, refusal.Text)
	}
	for _, known := range []*errs.Error{errs.BadRequest, errs.NotFound, errs.Sealed, errs.Busy, errs.StorageFull, errs.AuditUnavailable, errs.IdempotencyMismatch, errs.ClusterLevel, errs.InvalidToken, errs.ApplicationBlocked} {
		if refusal.Code == known.Code() {
			return errs.Errorf(known, "%s", refusal.Text)
		}
	}
	return errs.Errorf(errs.OutcomeUnknown, "the leader, node %s: %s; list the nodes before trying again", leader, refusal.Text)
}

// answerMember makes a change for another member, which authenticated its caller,
// asked the policy and wrote its own records. That it is unsealed the seal of the message
// proves: what lies on its disk is not enough to change who belongs to the cluster.
func (s *Service) answerMember(ctx context.Context, from string, sealed []byte) ([]byte, error) {
	body, err := s.proposer.OpenMessage(memberName, sealed)
	if err != nil {
		return nil, &raftstore.PeerError{Code: replica.CodeNotProposed, Text: "the request to change a member cannot be opened here: " + err.Error()}
	}
	var m memberChange
	if json.Unmarshal(body, &m) != nil {
		return nil, &raftstore.PeerError{Code: errs.BadRequest.Code(), Text: errs.BadRequest.Error()}
	}
	operation := map[string]string{
		memberRemove: "sys/storage/raft/remove-peer", memberPromote: "sys/storage/raft/promote", memberDemote: "sys/storage/raft/demote", memberLead: "sys/step-down",
	}[m.What]
	switch {
	case operation == "":
		return nil, &raftstore.PeerError{Code: errs.BadRequest.Code(), Text: "this node does not know the change " + stateerr.Quote(m.What) + "; it may be of another version"}
	case !s.store.Leading():
		return nil, &raftstore.PeerError{Code: replica.CodeNotProposed, Text: "this node does not lead"}
	}
	c, err := s.node.BeginUnaudited(m.Origin)
	if err != nil {
		return nil, replica.PeerError(err)
	}
	c.Caller = policy.Caller{Root: true, DisplayName: m.Name, Accessor: m.Accessor}
	ctx, cancel := replica.Detach(ctx)
	defer cancel()
	a, err := s.node.Admit(c, node.Operation{Name: operation, Need: policy.Update | policy.Sudo, DeferAudit: m.What == memberLead})
	if err != nil {
		return nil, replica.PeerError(err)
	}
	a.Note("node_id", m.NodeID)
	a.Note("asked_by", from)
	if err = s.doForMember(ctx, a, &m); err != nil {
		return nil, replica.PeerError(err)
	}
	return json.Marshal(memberChanged{s.replica.StateIndex()})
}

func (s *Service) doForMember(ctx context.Context, a *gate.Admission, m *memberChange) error {
	var err error
	if m.What == memberLead {
		err = s.leadFor(ctx, m)
	} else if err = translate.Error(a.Intent(hex.EncodeToString(m.Proposal))); err != nil {
		return err
	} else {
		_, err = s.changeHere(ctx, m)
	}
	err = translate.Error(err)
	_ = s.node.Record(a, err) // what is done is done: a record that cannot be written now follows
	return err
}

// memberName binds the seal of a member's request to change a member.
var memberName = barrier.Name{Kind: "member change"}
