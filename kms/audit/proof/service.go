package proof

import (
	"sync"

	"golang.org/x/sync/semaphore"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/audit/cosign"
	"github.com/signet-kms/signet/kms/internal/node"
)

// Service answers for the trees of all nodes. It is safe for concurrent use.
type Service struct {
	node        *node.Node
	checkpoints *checkpoint.Service
	cosign      *cosign.Service

	askLogs        *node.Question[logsQuestion, []wire.AuditLog]
	askVerdicts    *node.Question[wire.AuditVerifyRequest, []wire.AuditVerdict]
	askConsistency *node.Question[wire.AuditConsistencyRequest, wire.AuditConsistency]
	askReceipt     *node.Question[uint64, receiptAnswer]
	askSignatures  *node.Question[signatureQuery, signatureRecords]

	fetches *semaphore.Weighted // of size maxFetches

	mu            sync.Mutex
	verifications map[string]*verification // id → this node's part
}

// New returns the service and registers its peer handlers.
func New(n *node.Node, checkpoints *checkpoint.Service, cosigner *cosign.Service) *Service {
	s := &Service{node: n, checkpoints: checkpoints, cosign: cosigner, verifications: map[string]*verification{}}
	s.askLogs = node.NewQuestion(n, "audit-logs", s.ownLogs)
	s.askVerdicts = node.NewQuestion(n, "audit-verify", s.ownVerdicts)
	s.askConsistency = node.NewQuestion(n, "audit-consistency", s.ownConsistency)
	s.askReceipt = node.NewQuestion(n, "audit-receipt", s.ownReceipt)
	s.askSignatures = node.NewQuestion(n, "approval-signatures", s.ownSignatures)
	s.fetches = semaphore.NewWeighted(maxFetches)
	return s
}
