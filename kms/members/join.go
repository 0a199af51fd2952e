package members

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"time"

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
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/raftstore"
)

// AdmitRequest is a node that wants to join. Nothing in it is secret.
type AdmitRequest struct {
	TokenID     string `json:"token_id"` // of its join token
	Proof       []byte `json:"proof"`    // that it has that token
	NodeID      string `json:"node_id"`
	Incarnation string `json:"incarnation"`
	CSR         []byte `json:"csr"` // DER (RFC 2986)
	Address     string `json:"cluster_addr"`
	APIAddress  string `json:"api_addr"`
	Level       uint64 `json:"level"` // the feature level of its build
}

// AdmitResponse is what makes it a member. None of it is secret.
type AdmitResponse struct {
	Certificate []byte `json:"certificate"` // DER
	Roster      []byte `json:"roster"`
	Proof       []byte `json:"proof"` // that the cluster knows the join token of the request
}

// Admit makes a node a member that has a join token: a replica at first, which is
// promoted when it has caught up, if it is to vote. Any node takes the request; the
// leader decides. Errors: errs.InvalidCredentials for every join token that is not
// good, errs.BadRequest, errs.ClusterLevel for a build that is too old, errs.Sealed, errs.NoLeader, errs.NoLease.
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
		return s.relayAdmit(ctx, o, leader, req)
	}
	return s.admitHere(ctx, o, req)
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
	s.audit.AppendLate(&audit.Record{Type: audit.TypeNode, RequestID: o.RequestID, Operation: "sys/storage/raft/admit", Method: o.Method, Path: o.Path, Remote: o.Remote,
		Outcome: audit.OutcomeOK, Fields: map[string]string{"node_id": req.NodeID, "relayed_to": leader}})
	return out, nil
}

func (s *Service) answerAdmit(ctx context.Context, _ string, body []byte) ([]byte, error) {
	var in struct {
		Origin node.Origin
		AdmitRequest
	}
	if json.Unmarshal(body, &in) != nil {
		return nil, &raftstore.PeerError{Code: errs.BadRequest.Code(), Text: errs.BadRequest.Error()}
	}
	out, err := s.admitHere(ctx, in.Origin, &in.AdmitRequest)
	if err != nil {
		return nil, replica.PeerError(err)
	}
	return json.Marshal(out)
}

// admitHere is Admit at the leader.
func (s *Service) admitHere(ctx context.Context, o node.Origin, req *AdmitRequest) (*AdmitResponse, error) {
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
	c.Caller = policy.Caller{Root: true, DisplayName: "join-token-" + t.ID}
	var next *raftstore.MemberList
	_, err = s.node.Write(ctx, c, node.Operation{Name: "sys/storage/raft/admit", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		a.Note("node_id", req.NodeID)
		a.Note("cluster_addr", req.Address)
		roster, err := s.machine.Membership()
		if err != nil {
			return nil, err
		}
		if req.Level < roster.Level { // of the roster that this one follows: see raiseLevel
			return nil, errs.Errorf(errs.ClusterLevel, "the cluster is at feature level %d, and node %s knows levels up to %d: start the version on it that the other nodes run", roster.Level, req.NodeID, req.Level)
		}
		m := raftstore.Member{
			NodeID: req.NodeID, Incarnation: req.Incarnation, TLSKey: spki, Address: req.Address, APIAddress: req.APIAddress, Suffrage: t.Suffrage,
		}
		if old := roster.Member(req.NodeID); old != nil && !old.Removed {
			m.Suffrage = old.Suffrage // the token made it a member, and changes nothing that was decided of it since
		} else if m.Suffrage == raftstore.Voter {
			if err := roomToVote(roster, req.NodeID); err != nil {
				return nil, err
			}
		}
		next = roster.With(m)
		return s.setRoster(next, state.SetMembership{JoinToken: t.ID, Incarnation: req.Incarnation})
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

// addReplica has raft send the log to a node that was admitted, unless it was removed since.
func (s *Service) addReplica(ctx context.Context, req *AdmitRequest) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	if m := s.memberNow(req.NodeID); m == nil || m.Incarnation != req.Incarnation {
		return errs.Errorf(errs.InvalidCredentials, "node %s was removed from the cluster again", req.NodeID)
	}
	return translate.Error(s.store.AddReplica(ctx, req.NodeID))
}

// checkAdmit says whether a request to join is good. Whoever has no good token
// learns nothing else.
func (s *Service) checkAdmit(c *node.Call, req *AdmitRequest) (*stored.JoinToken, []byte, error) {
	refused := errs.Errorf(errs.InvalidCredentials, "the join token is not good for this: unknown, expired, used, or for another node id")
	t := c.View.JoinToken(req.TokenID)
	if t == nil || !hmac.Equal(req.Proof, req.proof(t.Hash)) || t.NodeID != req.NodeID || t.Expire <= max(clock.Now().UnixNano(), c.View.Time) ||
		t.Used != "" && t.Used != req.Incarnation {
		return nil, nil, refused
	}
	if !memberID.MatchString(req.Incarnation) {
		return nil, nil, fmt.Errorf("%w: a node has an incarnation", errs.BadRequest)
	}
	roster, err := s.machine.Membership()
	if err != nil {
		return nil, nil, err
	}
	switch m := roster.Member(req.NodeID); {
	case t.Used != "" && (m == nil || m.Removed || m.Incarnation != t.Used):
		return nil, nil, refused // the member that it made was removed, and perhaps replaced
	case m == nil:
	case m.Removed && m.Incarnation == req.Incarnation:
		return nil, nil, refused // with a new token: removed is for good
	case !m.Removed && m.Incarnation != req.Incarnation:
		return nil, nil, fmt.Errorf("%w: node %s is a member already, with other data; remove it first, or choose another id", errs.BadRequest, req.NodeID)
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
	// A node that did not hear the answer asks again. With another key it is somebody
	// who saw the request of the first.
	if m := roster.Member(req.NodeID); m != nil && !m.Removed && !bytes.Equal(m.TLSKey, spki) {
		return nil, nil, refused
	}
	return t, spki, nil
}

// Join makes this node, which has no data yet, a member of a cluster. send asks a
// node of that cluster to admit it. It returns when the roster is on disk; the
// leader sends the rest. Errors: errs.Initialized, errs.BadRequest, errs.Busy, what send
// returns.
//
// Anybody may ask for it, and name a node that never answers: nothing else waits for
// that, see joinRoom, and who made a cluster here meanwhile was first.
func (s *Service) Join(ctx context.Context, o node.Origin, token string, send func(context.Context, *AdmitRequest) (*AdmitResponse, error)) error {
	err := s.join(ctx, o.Source(), token, send)
	if err != nil { // anybody may ask, as often as they like
		s.node.Reject(o, nil, err)
		return err
	}
	rec := s.node.NewRecord(o, "sys/storage/raft/join")
	rec.Outcome = audit.OutcomeOK
	s.audit.AppendLate(rec)
	return nil
}

var errHasState = errs.Errorf(errs.Initialized, "this node has cluster state already: join with an empty data directory")

func (s *Service) join(ctx context.Context, source, token string, send func(context.Context, *AdmitRequest) (*AdmitResponse, error)) error {
	tokenID, secret, pin, err := parseJoinToken(token)
	if err != nil {
		return err
	}
	if s.store.Bootstrapped() {
		return errHasState
	}
	if s.cfg.Store.Listen == "" {
		return fmt.Errorf("%w: this node has no cluster port: set cluster_addr in its configuration", errs.BadRequest)
	}
	csr, err := s.store.CertificateRequest()
	if err != nil {
		return err
	}
	id := s.store.Identity()
	req := &AdmitRequest{
		TokenID: tokenID, NodeID: id.NodeID, Incarnation: id.Incarnation, CSR: csr, Address: s.cfg.Store.Address, APIAddress: s.cfg.APIAddr, Level: state.Level,
	}
	key := joinHash(tokenID, secret)
	req.Proof = req.proof(key)
	asking, leave, err := s.joins.enter(ctx, source, time.Now())
	if err != nil {
		return err
	}
	answer, err := send(asking, req)
	gaveWay := asking.Err() != nil && ctx.Err() == nil
	leave()
	switch {
	case err != nil && gaveWay:
		return errs.Errorf(errs.Busy, "the cluster had not answered, and somebody else asked this node to join one; try again")
	case err != nil:
		return err
	}
	stranger := errs.Errorf(errs.InvalidCredentials, "the node that answered is not of the cluster that made the join token: nothing was joined")
	if !hmac.Equal(answer.Proof, answer.proof(key, req)) {
		return stranger
	}
	if err := raftstore.CheckLevel(answer.Roster, state.Level); err != nil {
		return translate.Error(err)
	}
	roster, err := raftstore.ParseMemberList(answer.Roster)
	if err != nil {
		return fmt.Errorf("%w: %w", errs.BadRequest, err)
	}
	if got, err := clusterca.SPKIHash(roster.CA); err != nil || subtle.ConstantTimeCompare(got[:], pin[:]) != 1 {
		return stranger
	}
	s.node.Lifecycle.Lock()
	defer s.node.Lifecycle.Unlock()
	if s.store.Bootstrapped() {
		return errHasState
	}
	if err := s.store.Join(roster, answer.Certificate); err != nil {
		return translate.Error(err)
	}
	s.replica.Replayed.Store(false)
	return nil
}
