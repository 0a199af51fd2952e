package members

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/dedup"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal/barrier"
)

// memberChange asks the leader for a membership change or a leadership transfer on behalf of a
// caller. Its JSON is part of the peer protocol.
type memberChange struct {
	Kind     string      `json:"what"`
	NodeID   string      `json:"node_id"`
	Proposal []byte      `json:"proposal,omitempty"`
	Once     *dedup.Once `json:"once,omitempty"`
	Origin   node.Origin `json:"origin"`
	Name     string      `json:"name"`             // caller's display name, for the leader's audit record
	Accessor string      `json:"accessor"`         // accessor of the caller's token
	Caller   []byte      `json:"caller"`           // hash of the token that authorized the change; it must still be valid on the leader
	Rights   uint64      `json:"rights,omitempty"` // revision of the policies that allowed the change; 0 from older releases

	silent    string // incarnation of a member that is removed for its silence; "" if an operator asks
	joinToken string // id of the standing token with which a successor asks for that removal, or ""
	minVoters int    // number of voters that must remain; 0 requires only a majority
	begun     bool   // true once raft's configuration has changed; the caller's authorization is then no longer rechecked
}

func newMemberChange(c *node.Call, kind, nodeID string) *memberChange {
	return &memberChange{Kind: kind, NodeID: nodeID, Origin: c.Origin, Name: c.Caller.DisplayName, Accessor: c.Caller.Accessor, Caller: c.Authority(), Rights: c.Rights()}
}

// changeResponse is the leader's response to a memberChange.
type changeResponse struct {
	Index uint64 `json:"index"` // raft index at which the change is visible
}

// leaderWaitTimeout is how long a membership change waits for a leader.
const leaderWaitTimeout = 6 * time.Second

// runOnLeader forwards a membership change to the leader. If this node is the leader, or no leader
// is known, it runs the callback instead. It retries on errs.NoLeader, because that error
// guarantees that nothing was changed.
func (s *Service) runOnLeader(ctx context.Context, m *memberChange, local func(*memberChange) error) error {
	for started := time.Now(); ; {
		leader := s.replica.RemoteLeader()
		var err error
		if leader == "" {
			err = local(m)
		} else {
			err = s.forwardChange(ctx, leader, m)
		}
		if !errors.Is(err, errs.NoLeader) || time.Since(started) > leaderWaitTimeout || ctx.Err() != nil {
			return err
		}
		clock.Sleep(ctx, 50*time.Millisecond)
	}
}

// forwardChange sends m to the leader once. On success it waits for this node to apply the change.
func (s *Service) forwardChange(ctx context.Context, leader string, m *memberChange) error {
	body, err := json.Marshal(m)
	if err != nil {
		return err
	}
	sealed, err := s.proposer.SealMessage(changeMessageName, body)
	if err != nil {
		return err
	}
	b, err := s.proposer.AskLeader(ctx, leader, opMember, sealed)
	refusal := (*raftstore.PeerError)(nil)
	switch {
	case err == nil:
		var done changeResponse
		if json.Unmarshal(b, &done) != nil {
			return errs.OutcomeUnknown
		}
		_ = s.replica.AwaitIndex(ctx, done.Index) // the change is committed even if this wait fails
		return nil
	case errors.Is(err, raftstore.ErrNotDelivered):
		return fmt.Errorf("%w: %w", errs.NoLeader, replica.ErrForwarding)
	case !errors.As(err, &refusal):
		return errs.Errorf(errs.OutcomeUnknown,
			"the leader, node %s, didn't respond; before you retry, check the result with 'signet operator raft list'",
			leader)
	case refusal.Code == replica.CodeNotProposed || refusal.Code == "not_ready" || refusal.Code == errs.NoLease.Code():
		return errs.Errorf(errs.NoLeader, "the leader, node %s, reported: %s", leader, refusal.Text)
	}
	for _, known := range []*errs.Error{errs.BadRequest, errs.NotFound, errs.Sealed, errs.Busy, errs.StorageFull, errs.AuditUnavailable, errs.IdempotencyMismatch, errs.ClusterLevel, errs.InvalidToken, errs.ApplicationBlocked} {
		if refusal.Code == known.Code() {
			return errs.Errorf(known, "%s", refusal.Text)
		}
	}
	return errs.Errorf(errs.OutcomeUnknown,
		"the leader, node %s, reported: %s; before you retry, check the result with 'signet operator raft list'",
		leader, refusal.Text)
}

// handleChange serves opMember. The forwarding member has already authenticated the caller, checked
// policy and written its own audit records.
//
// The message is encrypted with the barrier key, which proves that the sender is unsealed. A node's
// TLS key, taken from a stolen disk, is thus not enough to change the membership.
func (s *Service) handleChange(ctx context.Context, from string, sealed []byte) ([]byte, error) {
	body, err := s.proposer.OpenMessage(changeMessageName, sealed)
	if err != nil {
		return nil, &raftstore.PeerError{Code: replica.CodeNotProposed, Text: "cannot decrypt the membership change request: " + err.Error()}
	}
	var m memberChange
	if json.Unmarshal(body, &m) != nil {
		return nil, &raftstore.PeerError{Code: errs.BadRequest.Code(), Text: errs.BadRequest.Error()}
	}
	operation := map[string]string{
		memberRemove: "sys/storage/raft/remove-peer", memberPromote: "sys/storage/raft/promote", memberDemote: "sys/storage/raft/demote", memberTransfer: "sys/step-down",
	}[m.Kind]
	switch {
	case operation == "":
		return nil, &raftstore.PeerError{Code: errs.BadRequest.Code(), Text: "the leader doesn't support the " +
			"membership change " + stateerr.Quote(m.Kind) + "; it may run a different version"}
	case !s.store.Leading():
		return nil, &raftstore.PeerError{Code: replica.CodeNotProposed, Text: "this node is not the leader"}
	}
	c, err := s.node.BeginUnaudited(m.Origin)
	if err != nil {
		return nil, replica.PeerError(err)
	}
	c.Caller = policy.Caller{Root: true, DisplayName: m.Name, Accessor: m.Accessor}
	c.Caller.Role = access.RoleOf(c.View, c.View.TokenByAccessor(m.Accessor))
	ctx, cancel := replica.Detach(ctx)
	defer cancel()
	a, err := s.node.Admit(c, node.Operation{Name: operation, Need: policy.Update | policy.Sudo, DeferAudit: m.Kind == memberTransfer})
	if err != nil {
		return nil, replica.PeerError(err)
	}
	a.Note("node_id", m.NodeID)
	a.Note("asked_by", from)
	if err = s.runForwarded(ctx, a, &m); err != nil {
		return nil, replica.PeerError(err)
	}
	return json.Marshal(changeResponse{s.replica.StateIndex()})
}

func (s *Service) runForwarded(ctx context.Context, a *gate.Admission, m *memberChange) error {
	var err error
	if m.Kind == memberTransfer {
		err = s.transferForCaller(ctx, m)
	} else if err = translate.Error(a.Intent(hex.EncodeToString(m.Proposal))); err != nil {
		return err
	} else {
		_, err = s.changeAsLeader(ctx, m)
	}
	err = translate.Error(err)
	_ = s.node.Record(a, err) // ignore an audit failure: the change cannot be undone, and the audit write is retried later
	return err
}

// changeMessageName is the name that an encrypted memberChange is bound to. A ciphertext that the
// barrier made for another purpose therefore cannot pass as a memberChange.
var changeMessageName = barrier.Name{Kind: "member change"}
