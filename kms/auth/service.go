package auth

import (
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/quota"
)

// Service manages service tokens, AppRole, applications and policies. It is safe for concurrent
// use.
type Service struct {
	node     *node.Node
	replica  *replica.Replica
	proposer *replica.Proposer
	audit    *audit.Log
	quota    *quota.Service
}

// New returns the auth service for n. Call it before the node is unsealed.
func New(n *node.Node, limits *quota.Service) *Service {
	return &Service{
		node:     n,
		replica:  n.Replica,
		proposer: n.Proposer,
		audit:    n.Audit,
		quota:    limits,
	}
}

// writeCapability returns the capability that a write needs, as in Vault: create for a new record
// and update for an existing one. An idempotent retry may find the record that its first attempt
// created, so the create capability is enough for a retry too.
func writeCapability(c *node.Call, exists bool) policy.Capability {
	if !exists || c.EarlierResult() != nil && c.Caller.Allow(c.Path, policy.Create) {
		return policy.Create
	}
	return policy.Update
}
