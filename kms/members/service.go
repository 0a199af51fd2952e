package members

import (
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/raftstore"
)

// Service manages the membership and leadership of the cluster. It is safe for concurrent use.
type Service struct {
	node     *node.Node
	replica  *replica.Replica
	proposer *replica.Proposer
	store    *raftstore.Store
	machine  *machine.Machine
	audit    *audit.Log
	log      hclog.Logger
	cfg      config.Config

	promotion promotion
	joins     joinRoom
	changing  sync.Mutex // held while the leader changes a member
	autopilot *autopilot
}

// New returns the service of a node that has not been unsealed yet.
func New(n *node.Node) *Service {
	s := &Service{
		node:     n,
		replica:  n.Replica,
		proposer: n.Proposer,
		store:    n.Store,
		machine:  n.Machine,
		audit:    n.Audit,
		log:      n.Log,
		cfg:      n.Config,
	}
	s.autopilot = &autopilot{node: n, service: s}
	n.Replica.HandlePeer(opAdmit, s.answerAdmit)
	n.Replica.HandlePeer(opAnnounce, s.answerAnnounce)
	n.Replica.HandlePeer(opMember, s.answerMember)
	n.Replica.HandlePeer(opAutopilot, s.autopilot.answerPeer)
	n.Replica.HandlePeer(opRoster, s.answerRoster)
	return s
}
