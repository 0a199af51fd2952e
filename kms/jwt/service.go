package jwt

import (
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/transit"
	"github.com/signet-kms/signet/raftstore"
)

// Service manages issuers and profiles, and issues and verifies tokens. It is safe for concurrent use.
type Service struct {
	node     *node.Node
	replica  *replica.Replica
	proposer *replica.Proposer
	store    *raftstore.Store
	keys     *keyring.Keyring
	audit    *audit.Log
	transit  *transit.Service
}

// New returns the service of a node that has not been unsealed yet.
func New(n *node.Node, keys *transit.Service) *Service {
	s := &Service{
		node:     n,
		replica:  n.Replica,
		proposer: n.Proposer,
		store:    n.Store,
		keys:     n.Keys,
		audit:    n.Audit,
		transit:  keys,
	}
	n.Replica.OnView(carryIssuers)
	return s
}
