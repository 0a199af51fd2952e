package raftstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// rpcTimeout bounds one raft RPC.
const rpcTimeout = 10 * time.Second

// Membership errors.
var (
	ErrNoMember = errors.New("no such node in the cluster")
	ErrNoPort   = errors.New("this node has no cluster port: set cluster_addr in its configuration, and restart it")
)

// Joined reports whether the stored member list includes this node, as it does after Join.
func (s *Store) Joined() (bool, error) {
	memberList, err := readMemberList(s.dir, s.opts.Level)
	if err != nil || memberList == nil {
		return false, err
	}
	return memberList.Member(s.identity.NodeID) != nil, nil
}

// MemberList returns the current member list, or nil if there is none yet. The caller must not
// modify it.
func (s *Store) MemberList() *MemberList {
	if s.port == nil {
		return nil
	}
	memberList, _ := s.port.credentials()
	return memberList
}

// SetMemberList stores a member list durably and starts enforcing it. A list with an older epoch or
// version is ignored. A list with the same version is accepted, so that the committed list can
// replace the one written during a quorum recovery. SetMemberList does nothing without a cluster
// port.
func (s *Store) SetMemberList(r *MemberList) error {
	if s.port == nil {
		return nil
	}
	b, err := r.Marshal()
	if err != nil {
		return err
	}

	s.settingMembers.Lock()
	defer s.settingMembers.Unlock()

	old, _ := s.port.credentials()
	if old != nil {
		if r.Epoch < old.Epoch || r.Epoch == old.Epoch && r.Version < old.Version {
			return nil
		}
		if has, err := old.Marshal(); err == nil && bytes.Equal(has, b) {
			return nil
		}
	}
	if err := s.dir.replace(memberListFile, b); err != nil {
		return fmt.Errorf("writing the member list: %w", err)
	}
	s.port.setMemberList(r)
	logMemberChanges(s.log, s.identity.NodeID, old, r)
	return nil
}

// SetCertificate stores the node's certificate and starts using it. The given CA must have signed the
// certificate for this node's key.
func (s *Store) SetCertificate(der, ca []byte) error {
	if s.port == nil {
		return ErrNoPort
	}
	if err := s.identity.CheckCertificate(der, ca); err != nil {
		return err
	}
	own, err := s.dir.nodeCertificate(der)
	if err != nil {
		return err
	}
	if err := s.dir.replace(nodeCertFile, der); err != nil {
		return fmt.Errorf("writing the certificate: %w", err)
	}
	s.port.setCertificate(own)
	return nil
}

// HasCertificate reports whether this node has a certificate for the cluster port.
func (s *Store) HasCertificate() bool {
	if s.port == nil {
		return false
	}
	_, own := s.port.credentials()
	return own != nil
}

// CertificateRequest returns a DER certificate request (RFC 2986) for this node's key.
func (s *Store) CertificateRequest() ([]byte, error) {
	return s.dir.certificateRequest(s.identity.NodeID)
}

// Join makes this node a member of a cluster. The given member list must include this node. Join does not wait for the
// leader to send the raft log. Errors: ErrBootstrapped, ErrNoPort, ErrNoMember, ErrLevel, ErrClosed, the store's fatal
// error, file system errors.
func (s *Store) Join(r *MemberList, certificate []byte) error {
	s.bootstrap.Lock()
	defer s.bootstrap.Unlock()
	s.mu.Lock()
	closing := s.closing
	s.mu.Unlock()
	switch {
	case s.Err() != nil:
		return s.Err()
	case closing:
		return ErrClosed
	case s.port == nil:
		return ErrNoPort
	case s.Bootstrapped():
		return ErrBootstrapped
	}
	if m := r.Member(s.identity.NodeID); m == nil || m.Removed {
		return ErrNoMember
	}
	if err := checkLevel(r.Level, s.opts.Level); err != nil {
		return err
	}
	if err := s.SetCertificate(certificate, r.CA); err != nil {
		return err
	}
	if err := s.SetMemberList(r); err != nil { // a node with a stored member list counts as joined, so store it last
		return err
	}
	return s.start()
}

// Server is one node in raft's configuration.
type Server struct {
	NodeID string
	Voter  bool
}

// Servers returns this node's latest raft configuration, which may be uncommitted.
func (s *Store) Servers() ([]Server, error) {
	r := s.node.Load()
	if r == nil {
		return nil, ErrNotBootstrapped
	}
	future := r.raft.GetConfiguration()
	if err := future.Error(); err != nil {
		return nil, err
	}
	var out []Server
	for _, server := range future.Configuration().Servers {
		out = append(out, Server{NodeID: string(server.ID), Voter: server.Suffrage == raft.Voter})
	}
	slices.SortFunc(out, func(a, b Server) int { return strings.Compare(a.NodeID, b.NodeID) })
	return out, nil
}

// AddReplica adds a non-voting node and waits until the change is committed. It is idempotent and
// works only on the leader. Errors: ErrNotLeader, ErrUnknownOutcome, ctx.Err().
func (s *Store) AddReplica(ctx context.Context, nodeID string) error {
	s.leases.sole.Store(false) // require a read lease from now on; only a single-node cluster can do without one
	return s.reconfigure(ctx, func(r *raft.Raft) raft.IndexFuture {
		return r.AddNonvoter(raft.ServerID(nodeID), raft.ServerAddress(nodeID), 0, membershipTimeout)
	})
}

// Promote makes a node a voter. It returns the same errors as AddReplica.
func (s *Store) Promote(ctx context.Context, nodeID string) error {
	s.leases.sole.Store(false)
	return s.reconfigure(ctx, func(r *raft.Raft) raft.IndexFuture {
		return r.AddVoter(raft.ServerID(nodeID), raft.ServerAddress(nodeID), 0, membershipTimeout)
	})
}

// Demote makes a node a non-voter. It returns the same errors as AddReplica.
func (s *Store) Demote(ctx context.Context, nodeID string) error {
	return s.reconfigure(ctx, func(r *raft.Raft) raft.IndexFuture {
		return r.DemoteVoter(raft.ServerID(nodeID), 0, membershipTimeout)
	})
}

// Remove removes a node from raft's configuration. It returns the same errors as AddReplica.
func (s *Store) Remove(ctx context.Context, nodeID string) error {
	return s.reconfigure(ctx, func(r *raft.Raft) raft.IndexFuture {
		return r.RemoveServer(raft.ServerID(nodeID), 0, membershipTimeout)
	})
}

const membershipTimeout = 10 * time.Second

func (s *Store) reconfigure(ctx context.Context, change func(*raft.Raft) raft.IndexFuture) error {
	if fault := s.LogFault(); fault != nil {
		return notProposed(fault)
	}
	r, err := s.beginOperation()
	if err != nil {
		return err
	}
	answer := make(chan error, 1)
	go func() {
		defer s.proposals.Done()
		answer <- change(r.raft).Error()
	}()
	select {
	case err = <-answer:
	case <-ctx.Done():
		return unknownOutcome(ctx.Err())
	case <-s.failed:
		return unknownOutcome(s.failure)
	}
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return ErrNotLeader
	case errors.Is(err, raft.ErrLeadershipLost), errors.Is(err, raft.ErrRaftShutdown):
		return unknownOutcome(err)
	}
	return err
}

// TransferLeadership transfers leadership to the given voter, or to the most up-to-date one if
// nodeID is empty. It returns ErrNotLeader on a follower, and fails if the log has a fault.
func (s *Store) TransferLeadership(ctx context.Context, nodeID string) error {
	if err := s.awaitProgress(ctx); err != nil {
		return err
	}
	r, err := s.beginOperation()
	if err != nil {
		return err
	}
	if t, ok := s.transport.(*transport); ok {
		t.absent.beginTransfer()
	}
	answer := make(chan error, 1)
	go func() {
		defer s.proposals.Done()
		if nodeID == "" {
			answer <- r.raft.LeadershipTransfer().Error()
			return
		}
		answer <- r.raft.LeadershipTransferToServer(raft.ServerID(nodeID), raft.ServerAddress(nodeID)).Error()
	}()
	select {
	case err = <-answer:
		if errors.Is(err, raft.ErrNotLeader) {
			return ErrNotLeader
		}
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-s.failed:
		return s.failure
	}
}

// Term returns this node's current term. The node has not voted in any later term.
func (s *Store) Term() uint64 {
	r := s.node.Load()
	if r == nil {
		return 0
	}
	return r.raft.CurrentTerm()
}

// LastIndex returns the index of the last log entry, which may be uncommitted.
func (s *Store) LastIndex() uint64 {
	r := s.node.Load()
	if r == nil {
		return 0
	}
	return r.raft.LastIndex()
}

// LastContact returns when this node last heard from a leader. It is meaningful only on a follower.
func (s *Store) LastContact() time.Time {
	r := s.node.Load()
	if r == nil {
		return time.Time{}
	}
	return r.raft.LastContact()
}
