package members

import (
	"context"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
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

// List lists the nodes of the cluster. It needs read on
// sys/storage/raft/configuration. With digest each unsealed node says the SHA-256 of
// its state too: nodes at the same index must have the same.
func (s *Service) List(ctx context.Context, c *node.Call, digest bool) (out wire.RaftConfiguration, err error) {
	err = s.node.Read(c, node.Operation{Name: "sys/storage/raft/configuration", Need: policy.Read}, func(*gate.Admission) error {
		list, err := s.listMembers(ctx, digest)
		for _, m := range list {
			server := wire.RaftServer{
				NodeID: m.NodeID, Address: m.Address, Leader: m.Leader, ProtocolVersion: "3", Voter: m.Voter, APIAddress: m.APIAddress, WillVote: m.WillVote,
			}
			if st := m.Status; st != nil {
				server.Reachable, server.Sealed, server.Serving, server.Healthy = true, st.Sealed, st.Serving, st.Healthy
				server.Version, server.LastIndex, server.StateIndex, server.Digest = st.Version, st.LastIndex, st.State, st.Digest
				server.FeatureLevel = st.Level
			}
			out.Config.Servers = append(out.Config.Servers, server)
		}
		out.Config.Index, out.Config.FeatureLevel = c.View.Membership.Version, c.View.Membership.Level
		return err
	})
	return out, err
}

// HAStatus is List for sys/ha-status, where it needs read.
func (s *Service) HAStatus(ctx context.Context, c *node.Call) (nodes []wire.HANode, err error) {
	err = s.node.Read(c, node.Operation{Name: "sys/ha-status", Need: policy.Read}, func(*gate.Admission) error {
		list, err := s.listMembers(ctx, false)
		for _, m := range list {
			n := wire.HANode{Hostname: m.NodeID, APIAddress: m.APIAddress, ClusterAddress: m.Address, ActiveNode: m.Leader}
			if m.Address != "" {
				n.ClusterAddress = "https://" + m.Address
			}
			if m.Status != nil {
				n.Version, n.FeatureLevel = m.Status.Version, m.Status.Level
				if now := clock.Now().UTC(); !m.Leader {
					n.LastEcho = &now
				}
			}
			nodes = append(nodes, n)
		}
		return err
	})
	return nodes, err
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
