package auditquery

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

// Limits of one node.
const (
	maxScans     = 2               // concurrent readers of the log; more questions wait
	maxRequests  = 32              // concurrent requests of all callers
	maxPerFamily = maxRequests / 2 // those of related tokens; see access.Family
	maxPerCaller = 4               // concurrent searches and counts of one token, and as many followers

	scanTime    = 3 * time.Second // reading time for one page
	peerTimeout = 2 * scanTime    // a node that takes longer is silent
)

// needed includes sudo, so that a policy with read on sys/* does not open the audit log.
const needed = policy.Read | policy.Sudo

// Service answers questions about the audit logs. It is safe for concurrent use.
type Service struct {
	node      *node.Node
	auth      *auth.Service
	self      string
	scanTime  time.Duration
	maxGroups int
	scans     chan struct{} // semaphore of size maxScans
	hashes    *rate.Limiter
	totals    *search.Totals
	held      heldGroups
	paused    pausedCounts

	mu       sync.Mutex
	running  []place
	recorded []string   // request ids of the latest follow questions in this node's log
	lineages []*lineage // those of the latest searches for descendants, least recently used first
}

// New returns the service and registers its peer handler.
func New(n *node.Node, tokens *auth.Service) *Service {
	s := &Service{
		node: n, self: n.Store.Identity().NodeID, scanTime: scanTime, maxGroups: maxGroups, totals: search.NewTotals(n.Audit),
		scans: make(chan struct{}, maxScans), hashes: rate.NewLimiter(hashesPerSecond, hashBurst),
		auth: tokens,
	}
	n.Replica.HandlePeer(opQuestion, s.handlePeer)
	return s
}

// RunTotals keeps the totals of this node's log up to date until ctx ends.
func (s *Service) RunTotals(ctx context.Context) {
	s.totals.Run(ctx, func(err error) {
		s.node.Log.Warn("could not update the totals of the audit log; counts are still correct, but may be slow", "error", err)
	})
}
