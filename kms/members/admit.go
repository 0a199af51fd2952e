package members

import (
	"bytes"
	"context"
	"crypto/hmac"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/clusterca"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/raftstore"
)

// AdmitRequest is a node's request to join the cluster. It contains no secrets.
type AdmitRequest struct {
	TokenID     string `json:"token_id"` // id of the join token
	Proof       []byte `json:"proof"`    // MAC that proves possession of the join token
	NodeID      string `json:"node_id"`
	Incarnation string `json:"incarnation"`
	CSR         []byte `json:"csr"` // the node's certificate signing request, in DER (RFC 2986)
	Address     string `json:"cluster_addr"`
	APIAddress  string `json:"api_addr"`
	Level       uint64 `json:"level"` // highest feature level that the node's build supports
}

// AdmitResponse carries a new member's certificate and the membership. It contains no secrets.
type AdmitResponse struct {
	Certificate []byte `json:"certificate"` // the new member's certificate, in DER
	Roster      []byte `json:"roster"`
	Proof       []byte `json:"proof"` // MAC that proves that the cluster knows the join token
}

// Admit adds a node with a valid join token to the cluster. Every node starts as a non-voting
// replica. If the token is for a voter, the node is promoted once it has caught up. A follower
// relays the request to the leader. With a standing token, a silent member with the node's id is
// removed first.
//
// Errors: errs.InvalidCredentials for any invalid join token, errs.ClusterLevel if the node's build
// is too old, errs.BadRequest, errs.Sealed, errs.NoLeader, errs.NoLease.
func (s *Service) Admit(ctx context.Context, o node.Origin, req *AdmitRequest) (*AdmitResponse, error) {
	if s.replica.View() == nil {
		err := s.replica.CheckInitialized()
		if err == nil {
			err = errs.Sealed
		}
		s.node.Reject(o, nil, err)
		return nil, err
	}
	if leader := s.replica.RemoteLeader(); leader != "" {
		out, err := s.relayAdmit(ctx, o, leader, req)
		if err != nil { // audit the failure here, since the request may not have reached the leader
			s.node.Reject(o, nil, err)
		}
		return out, err
	}
	return s.admitAsLeader(ctx, o, req)
}

func (s *Service) relayAdmit(ctx context.Context, o node.Origin, leader string, req *AdmitRequest) (*AdmitResponse, error) {
	body, err := json.Marshal(struct {
		Origin node.Origin
		*AdmitRequest
	}{o, req})
	if err != nil {
		return nil, err
	}
	b, err := s.proposer.AskLeader(ctx, leader, opAdmit, body)
	refusal := (*raftstore.PeerError)(nil)
	if errors.As(err, &refusal) {
		for _, known := range []*errs.Error{errs.InvalidCredentials, errs.BadRequest, errs.ClusterLevel, errs.Sealed, errs.NoLeader, errs.NoLease, errs.AuditUnavailable, errs.OutcomeUnknown} {
			if refusal.Code == known.Code() {
				return nil, errs.Errorf(known, "%s", refusal.Text)
			}
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errs.NoLeader, replica.ErrForwarding)
	}
	out := &AdmitResponse{}
	if err := json.Unmarshal(b, out); err != nil {
		return nil, errs.OutcomeUnknown
	}
	s.audit.AppendLate(&audit.Record{Type: audit.TypeNode, RequestID: o.RequestID, Trace: o.Trace,
		Operation: "sys/storage/raft/admit", Method: o.Method, Path: o.Path, Remote: o.Remote,
		Outcome: audit.OutcomeOK, Fields: map[string]string{"node_id": req.NodeID, "relayed_to": leader}})
	return out, nil
}

func (s *Service) handleAdmit(ctx context.Context, _ string, body []byte) ([]byte, error) {
	var in struct {
		Origin node.Origin
		AdmitRequest
	}
	if json.Unmarshal(body, &in) != nil {
		return nil, &raftstore.PeerError{Code: errs.BadRequest.Code(), Text: errs.BadRequest.Error()}
	}
	out, err := s.admitAsLeader(ctx, in.Origin, &in.AdmitRequest)
	if err != nil {
		return nil, replica.PeerError(err)
	}
	return json.Marshal(out)
}

// admitAsLeader is the part of Admit that runs on the leader.
func (s *Service) admitAsLeader(ctx context.Context, o node.Origin, req *AdmitRequest) (*AdmitResponse, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), replica.WriteTimeout)
	defer cancel()
	c, err := s.node.Begin(o)
	if err != nil {
		s.node.Reject(o, nil, err)
		return nil, err
	}
	t, spki, err := s.checkAdmit(c, req)
	if err != nil {
		s.node.Reject(o, nil, err)
		return nil, err
	}
	if old := s.activeMember(req.NodeID); t.Standing() && old != nil && old.Incarnation != req.Incarnation {
		if err := s.removePredecessor(ctx, o, t, old); err != nil {
			return nil, err
		}
	}
	c.Caller = joinCaller(t)
	var next *raftstore.MemberList
	_, err = s.node.Write(ctx, c, node.Operation{Name: "sys/storage/raft/admit", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		a.Note("node_id", req.NodeID)
		a.Note("cluster_addr", req.Address)
		membership, err := s.machine.Membership()
		if err != nil {
			return nil, err
		}
		if err := checkBuildLevel(membership, req); err != nil { // again, because the cluster's feature level can rise during the join
			return nil, err
		}
		m, err := s.newMember(membership, t, req, spki)
		if err != nil {
			return nil, err
		}
		change := clusterstate.SetMembership{JoinToken: t.ID, Incarnation: req.Incarnation}
		if t.Standing() {
			change.Node = req.NodeID
			if old := membership.Member(req.NodeID); old != nil && old.Awaited {
				a.Note("replaces", old.Incarnation)
			}
		}
		next = membership.With(m)
		return s.membershipCommand(next, change)
	})
	if err != nil {
		return nil, err
	}
	if err := s.addReplica(ctx, req); err != nil {
		return nil, err
	}
	s.store.Leases().MembersChanged()
	v := s.replica.View()
	if v == nil {
		return nil, errs.Sealed
	}
	cert, err := clusterca.SignMember(next.CA, v.Membership.CAKey, req.NodeID, spki)
	if err != nil {
		return nil, err
	}
	body, err := next.Marshal()
	out := &AdmitResponse{Certificate: cert, Roster: body}
	out.Proof = out.proof(t.Hash, req)
	return out, err
}

// joinCaller names the holder of a join token in audit records.
func joinCaller(t *clusterstate.JoinToken) policy.Caller {
	return policy.Caller{Root: true, DisplayName: "join-token-" + t.ID}
}

func checkBuildLevel(list *raftstore.MemberList, req *AdmitRequest) error {
	if req.Level >= list.Level {
		return nil
	}
	return errs.Errorf(errs.ClusterLevel, "the cluster is at feature level %d, but node %s supports only levels up "+
		"to %d: upgrade it to the version that the other nodes run", list.Level, req.NodeID, req.Level)
}

func (s *Service) errOtherData(nodeID string) error {
	return fmt.Errorf("%w: node %s is already in the cluster with a different data directory; %s",
		errs.BadRequest, nodeID, s.replacementAdvice(nodeID))
}

// newMember returns the entry of a node that is admitted now.
func (s *Service) newMember(list *raftstore.MemberList, t *clusterstate.JoinToken, req *AdmitRequest, spki []byte) (raftstore.Member, error) {
	m := raftstore.Member{
		NodeID: req.NodeID, Incarnation: req.Incarnation, TLSKey: spki, Address: req.Address, APIAddress: req.APIAddress, Suffrage: t.Suffrage,
		Rejoined: rejoined(list, req.NodeID, clock.Now().UnixNano()),
	}
	switch old := list.Member(req.NodeID); {
	case old == nil:
	case !old.Removed && old.Incarnation != req.Incarnation: // another node with this id has just joined
		return m, s.errOtherData(req.NodeID)
	case !old.Removed: // a repeated join must not undo a promotion or demotion
		m.Suffrage, m.RejoinIndex = old.Suffrage, old.RejoinIndex
		return m, nil
	case list.Level >= stored.PlatformLevel:
		m.RejoinIndex = s.store.Indexes().Applied
		if old.Awaited && t.Standing() { // nor must a replacement
			m.Suffrage = old.Suffrage
		}
	}
	if m.Suffrage == raftstore.Voter {
		return m, checkVoterLimit(list, req.NodeID)
	}
	return m, nil
}

// rejoinedLevel is the feature level from which a member list may have Member.Rejoined.
const rejoinedLevel = 7

// rejoined returns the Member.Rejoined of a node that is admitted now.
func rejoined(list *raftstore.MemberList, nodeID string, now int64) int64 {
	switch old := list.Member(nodeID); {
	case old == nil || list.Level < rejoinedLevel:
		return 0
	case !old.Removed:
		return old.Rejoined // a repeated join
	}
	return now
}

// addReplica starts raft replication to an admitted node, unless it has since been removed.
func (s *Service) addReplica(ctx context.Context, req *AdmitRequest) error {
	s.changeMu.Lock()
	defer s.changeMu.Unlock()
	if m := s.activeMember(req.NodeID); m == nil || m.Incarnation != req.Incarnation {
		return errs.Errorf(errs.InvalidCredentials, "node %s was removed from the cluster while it was joining", req.NodeID)
	}
	return translate.Error(s.store.AddReplica(ctx, req.NodeID))
}

// checkAdmit validates a join request and returns its join token and the joining node's public key.
// It checks the token first, so that a caller with an invalid token learns only that the token is
// invalid.
func (s *Service) checkAdmit(c *node.Call, req *AdmitRequest) (*clusterstate.JoinToken, []byte, error) {
	refused := errs.Errorf(errs.InvalidCredentials, "the join token is not valid: it is unknown, expired, already "+
		"used, or for another node ID; create a new one with 'signet operator raft join-token NODE_ID'")
	t := c.View.JoinToken(req.TokenID)
	if t == nil || !hmac.Equal(req.Proof, req.proof(t.Hash)) || !t.Standing() && t.NodeID != req.NodeID || t.Expire <= max(clock.Now().UnixNano(), c.View.Time) ||
		t.Used != "" && t.Used != req.Incarnation {
		return nil, nil, refused
	}
	if !memberID.MatchString(req.Incarnation) {
		return nil, nil, fmt.Errorf("%w: the join request has a missing or invalid incarnation (the ID of the node's "+
			"data directory)", errs.BadRequest)
	}
	membership, err := s.machine.Membership()
	if err != nil {
		return nil, nil, err
	}
	switch m := membership.Member(req.NodeID); {
	case t.Standing():
		if err := checkStanding(t, req, m); err != nil {
			return nil, nil, err
		}
	case t.Used != "" && (m == nil || m.Removed || m.Incarnation != t.Used):
		return nil, nil, refused // the member that used this token was removed or replaced
	case m == nil:
	case m.Removed && m.Incarnation == req.Incarnation:
		return nil, nil, refused // the same incarnation means the removed node's old data, which even a new token cannot readmit
	case !m.Removed && m.Incarnation != req.Incarnation:
		return nil, nil, s.errOtherData(req.NodeID)
	}
	if err := raftstore.CheckAddress(req.Address); err != nil {
		return nil, nil, fmt.Errorf("%w: cluster_addr: %w", errs.BadRequest, err)
	}
	if err := CheckAPIAddress(req.APIAddress); err != nil {
		return nil, nil, err
	}
	spki, err := clusterca.ReadRequest(req.CSR, req.NodeID)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errs.BadRequest, err)
	}
	// A node that missed the response retries with the same key. A different key indicates an
	// impostor who saw the original request.
	if m := membership.Member(req.NodeID); m != nil && m.Incarnation == req.Incarnation && !bytes.Equal(m.TLSKey, spki) {
		return nil, nil, refused
	}
	return t, spki, checkBuildLevel(membership, req)
}
