package members

import (
	"context"
	"crypto/hmac"
	"crypto/subtle"
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/clusterca"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/raftstore"
)

// Join adds this node to a cluster. The node must have no data. The send callback delivers the
// request to a node of that cluster. Once the membership is on disk, the leader replicates the
// cluster's data to this node. Join waits briefly for the seal record, so that the seal status
// that follows is the cluster's.
//
// Join holds no lock while it waits for the response. Otherwise an unauthenticated caller could
// block this node by naming a target that never responds; see joinLimiter. If this node is
// initialized during the wait, the join fails.
//
// Errors: errs.Initialized, errs.BadRequest, errs.Busy, and the callback's errors.
func (s *Service) Join(ctx context.Context, o node.Origin, token string, send func(context.Context, *AdmitRequest) (*AdmitResponse, error)) error {
	err := s.join(ctx, o, token, send)
	if err != nil { // unauthenticated callers could flood the audit log with failed joins, so record them with the rate-limited Reject
		s.node.Reject(o, nil, err)
		return err
	}
	s.replica.Await(ctx, replica.ContactWait, func() bool { return s.machine.SharesRecord() != nil })
	return nil
}

// WillVote reports whether this node is a voter, or becomes one once it has caught up.
func (s *Service) WillVote() bool {
	m := s.store.MemberList().Member(s.store.Identity().NodeID)
	return m != nil && m.Suffrage == raftstore.Voter
}

var errHasState = errs.Errorf(errs.Initialized,
	"this node already belongs to a cluster: to join another one, start it with an empty data directory")

func (s *Service) join(ctx context.Context, o node.Origin, token string, send func(context.Context, *AdmitRequest) (*AdmitResponse, error)) error {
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
		TokenID: tokenID, NodeID: id.NodeID, Incarnation: id.Incarnation, CSR: csr, Address: s.cfg.Store.Address, APIAddress: s.cfg.APIAddr, Level: machine.BuildLevel(),
	}
	key := joinHash(tokenID, secret)
	req.Proof = req.proof(key)
	callCtx, release, err := s.joins.acquire(ctx, o.Source(), time.Now())
	if err != nil {
		return err
	}
	resp, err := send(callCtx, req)
	evicted := callCtx.Err() != nil && ctx.Err() == nil
	release()
	switch {
	case err != nil && evicted:
		return errs.Errorf(errs.Busy, "a newer join request replaced this one before the cluster responded; try again")
	case errors.Is(err, errs.InvalidCredentials):
		return fmt.Errorf("%w; this node's ID is %s", err, id.NodeID)
	case err != nil:
		return err
	}
	wrongCluster := errs.Errorf(errs.InvalidCredentials, "this node did not join, because the node that responded is "+
		"not in the cluster that issued the join token; check the leader's address")
	if !hmac.Equal(resp.Proof, resp.proof(key, req)) {
		return wrongCluster
	}
	if err := raftstore.CheckLevel(resp.Roster, machine.BuildLevel()); err != nil {
		return translate.Error(err)
	}
	membership, err := raftstore.ParseMemberList(resp.Roster)
	if err != nil {
		return fmt.Errorf("%w: %w", errs.BadRequest, err)
	}
	if got, err := clusterca.SPKIHash(membership.CA); err != nil || subtle.ConstantTimeCompare(got[:], pin[:]) != 1 {
		return wrongCluster
	}
	s.node.Lifecycle.Lock()
	defer s.node.Lifecycle.Unlock()
	if s.store.Bootstrapped() {
		return errHasState
	}
	if err := s.store.Join(membership, resp.Certificate); err != nil {
		return translate.Error(err)
	}
	s.replica.Replayed.Store(false)
	// Record the join while holding the lock, so that auto-unseal cannot open the node first.
	rec := s.node.NewRecord(o, "sys/storage/raft/join")
	rec.Outcome = audit.OutcomeOK
	s.audit.AppendLate(rec)
	return nil
}
