package members

import (
	"sync"
	"sync/atomic"
	"time"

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
	repeats  raftstore.LogLimiter // for warnings from loops that retry
	cfg      config.Config

	loop      loopState
	joins     joinLimiter
	changeMu  sync.Mutex // held while the leader changes the membership, so that changes run one at a time
	autopilot *autopilot

	sealedAt       atomic.Pointer[time.Time] // when this node started or was last sealed
	unsealProgress func() int
}

// Peer operations that this package serves. The values are part of the peer protocol.
const (
	opAdmit      = "admit"     // a follower relays a request to join
	opAnnounce   = "announce"  // a member reports its addresses
	opAutopilot  = "autopilot" // a follower asks for the leader's view of the members
	opDetail     = "detail"    // a member asks another for its memberDetail
	opMember     = "member"    // a follower relays a membership change or a leadership transfer
	opMembership = "roster"    // a sealed member asks which membership record is current
)

// New returns the membership service for n. Call it before the node is unsealed.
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

		unsealProgress: func() int { return 0 },
	}
	s.autopilot = &autopilot{node: n, service: s}
	s.noteSealed()
	n.Replica.OnSeal(s.noteSealed)
	n.Replica.HandlePeer(opDetail, s.handleDetail)
	n.Replica.HandlePeer(opAdmit, s.handleAdmit)
	n.Replica.HandlePeer(opAnnounce, s.handleAnnounce)
	n.Replica.HandlePeer(opMember, s.handleChange)
	n.Replica.HandlePeer(opAutopilot, s.autopilot.handleState)
	n.Replica.HandlePeer(opMembership, s.handleMembership)
	return s
}
