package transit

import (
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
)

// Service manages keys and runs cryptographic operations with them. It is safe for concurrent use.
type Service struct {
	Keyless

	node     *node.Node
	replica  *replica.Replica
	proposer *replica.Proposer
	keys     *keyring.Keyring
	audit    *audit.Log
	log      hclog.Logger

	budgets  sync.Map // maps each VersionID to the *budget of encryptions that this node has reserved
	requests mountCounts

	jwksCache jwksCache

	peerDevices *peerDevices
}

// Keyless runs the operations of a transit mount that use no key.
type Keyless struct{ node *node.Node }

// New returns the transit service for n. Call it before the node is unsealed.
func New(n *node.Node) *Service {
	s := &Service{
		Keyless:  Keyless{n},
		node:     n,
		replica:  n.Replica,
		proposer: n.Proposer,
		keys:     n.Keys,
		audit:    n.Audit,
		log:      n.Log,
	}
	s.peerDevices = newPeerDevices(n)
	n.Replica.OnCommand(s.onReservation)
	n.Replica.OnSeal(s.budgets.Clear) // sealing discards this node's reserved encryptions, as a restart does
	n.Replica.OnSeal(s.jwksCache.clear)
	return s
}
