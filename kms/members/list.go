package members

import (
	"context"

	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
)

// MemberInfo is one node of the cluster, as the leader or this node knows it.
type MemberInfo struct {
	NodeID string
	// Incarnation tells a node from another one that had its id before.
	Incarnation string
	Address     string
	APIAddress  string
	Voter       bool // votes now
	WillVote    bool // is to have a vote
	Leader      bool
	Status      *replica.MemberStatus // nil: it did not answer
}

// MemberList is the nodes of the cluster.
type MemberList struct {
	List    []MemberInfo
	Version uint64 // of the roster
	Level   uint64 // the cluster's feature level
}

// List lists the nodes of the cluster. It needs read on
// sys/storage/raft/configuration. With digest each unsealed node says the SHA-256 of
// its state too: nodes at the same index must have the same.
func (s *Service) List(ctx context.Context, c *node.Call, digest bool) (out MemberList, err error) {
	err = s.node.Read(c, node.Verb{Operation: "sys/storage/raft/configuration", Need: policy.Read}, func(*gate.Admission) error {
		out.List, err = s.listMembers(ctx, digest)
		out.Version, out.Level = c.View.Membership.Version, c.View.Membership.Level
		return err
	})
	return out, err
}

// HAStatus is Members for sys/ha-status, where it needs read.
func (s *Service) HAStatus(ctx context.Context, c *node.Call) (list []MemberInfo, err error) {
	err = s.node.Read(c, node.Verb{Operation: "sys/ha-status", Need: policy.Read}, func(*gate.Admission) error {
		list, err = s.listMembers(ctx, false)
		return err
	})
	return list, err
}

func (s *Service) listMembers(ctx context.Context, digest bool) ([]MemberInfo, error) {
	servers, err := s.store.Servers()
	if err != nil {
		return nil, translate.Error(err)
	}
	roster, err := s.machine.Membership()
	if err != nil {
		return nil, err
	}
	leader, _ := s.store.Leader()
	list := rolesOf(servers, roster, leader)
	patience := replica.StatusTimeout
	if digest {
		patience = replica.DigestTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	tasks := make([]func(), len(list))
	for i := range list {
		tasks[i] = func() { list[i].Status = s.replica.StatusOf(ctx, list[i].NodeID, digest) }
	}
	machine.Parallel(tasks...)
	return list, nil
}
