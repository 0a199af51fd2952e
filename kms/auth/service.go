package auth

import (
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/quota"
)

// Service manages service tokens, AppRole, applications and policies. It is safe for concurrent use.
type Service struct {
	node     *node.Node
	replica  *replica.Replica
	proposer *replica.Proposer
	audit    *audit.Log
	quota    *quota.Service
}

// New returns the service of a node that has not been unsealed yet.
func New(n *node.Node, limits *quota.Service) *Service {
	return &Service{
		node:     n,
		replica:  n.Replica,
		proposer: n.Proposer,
		audit:    n.Audit,
		quota:    limits,
	}
}
