package oauth

import (
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/quota"
)

// Service manages OAuth clients and grants, and serves the token endpoint. It is safe for concurrent
// use.
type Service struct {
	node  *node.Node
	jwt   *jwt.Service
	quota *quota.Service
}

// New returns the OAuth service for n.
func New(n *node.Node, issuers *jwt.Service, limits *quota.Service) *Service {
	return &Service{node: n, jwt: issuers, quota: limits}
}
