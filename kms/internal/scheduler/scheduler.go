package scheduler

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/transit"
)

// Scheduler runs time-driven work. It is safe for concurrent use.
type Scheduler struct {
	node     *node.Node
	replica  *replica.Replica
	proposer *replica.Proposer
	log      hclog.Logger
	transit  *transit.Service
	jwt      *jwt.Service
}

// New returns the scheduler of a node that has not been unsealed yet.
func New(n *node.Node, keys *transit.Service, issuers *jwt.Service) *Scheduler {
	s := &Scheduler{
		node:     n,
		replica:  n.Replica,
		proposer: n.Proposer,
		log:      n.Log,
		transit:  keys,
		jwt:      issuers,
	}
	n.Replica.OnCommand(s.noticeStep)
	return s
}

// Run does by itself what is due: it removes what has expired when nobody
// writes, rotates the keys that ask for it, activates and unpublishes versions,
// and destroys deleted keys.
func (s *Scheduler) Run(ctx context.Context) {
	ahead, next := waits{}, int64(0)
	for ctx.Err() == nil {
		s.untilDue(ctx, next)
		s.transit.EvictGone() // on every node: what is destroyed must not stay in memory
		v := s.replica.View()
		if v == nil || !s.proposer.Leading() {
			next = s.stepsDue(ctx, ahead)
			continue
		}
		now := s.replica.CheckedNow()
		s.stepsDue(ctx, ahead)
		s.ForgetExpired(ctx, now)
		s.transit.AutoRotate(ctx, v, now)
		s.transit.DestroyDue(ctx, s.replica.CheckedNow()) // making keys took its time
		next = s.stepsDue(ctx, ahead)                     // and so it may be the time of others
	}
}

// forgetAtOnce bounds how many commands are made at one look to remove what has
// expired; each removes a bounded number itself.
const forgetAtOnce = 128

// ForgetExpired removes expired tokens, and what is remembered of tokens of issuers
// that have expired. Commands do so by the way; this is for when nobody writes.
func (s *Scheduler) ForgetExpired(ctx context.Context, now int64) {
	for range forgetAtOnce {
		v := s.replica.View()
		if v == nil || ctx.Err() != nil {
			return
		}
		if next := v.NextExpiry(); next == 0 || next > now {
			return
		}
		if _, err := s.proposer.Propose(ctx, random.ProposalID(), &state.Tick{}); err != nil {
			if ctx.Err() == nil {
				s.log.Warn("could not remove what has expired, trying again", "error", err)
			}
			return
		}
	}
}

const tickInterval = 30 * time.Second

// untilDue waits for the next look: tickInterval, or less when a deleted key is
// to be destroyed sooner, or a version's next step comes, which is next.
func (s *Scheduler) untilDue(ctx context.Context, next int64) {
	wait := tickInterval
	if left := time.Duration(next - clock.Now().UnixNano()); next != 0 {
		if left <= 0 {
			left = time.Second // it was tried, or waits for a clock that jumped
		}
		wait = min(wait, left)
	}
	if v := s.replica.View(); v != nil {
		if k := v.NextDestroy(); k != nil {
			left := time.Duration(k.DestroyAt - clock.Now().UnixNano())
			wait = min(wait, max(left, time.Second)) // a second, lest a failing one is tried all the time
		}
	}
	t := time.NewTimer(wait)
	defer t.Stop()
	select {
	case <-t.C:
	case <-s.node.Due:
	case <-ctx.Done():
	}
}
