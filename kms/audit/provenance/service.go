package provenance

import (
	"sync"

	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
)

// Service traces tokens through the audit logs. It is safe for concurrent use.
type Service struct {
	node        *node.Node
	jwt         *jwt.Service
	checkpoints *checkpoint.Service
	ask         *node.Question[question, answer]
	running     chan struct{} // semaphore of size maxRunning

	mu   sync.Mutex
	jobs map[string]*job // question.key → this node's work on it
}

// New returns the service and registers its peer handler.
func New(n *node.Node, tokens *jwt.Service, checkpoints *checkpoint.Service) *Service {
	s := &Service{node: n, jwt: tokens, checkpoints: checkpoints, running: make(chan struct{}, maxRunning), jobs: map[string]*job{}}
	s.ask = node.NewQuestion(n, "jwt-status", s.ownAnswer)
	return s
}
