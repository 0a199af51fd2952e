package quota

import (
	"time"

	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
)

// Service manages and enforces rate limits. It is safe for concurrent use.
type Service struct {
	node    *node.Node
	replica *replica.Replica

	started time.Time // the limiters measure time from this instant
}

// New returns the quota service for n. Call it before the node is unsealed.
func New(n *node.Node) *Service {
	s := &Service{
		node:    n,
		replica: n.Replica,
		started: time.Now(),
	}
	n.Replica.OnView(carryQuotas)
	n.RateLimit = s.LimitToken
	return s
}
