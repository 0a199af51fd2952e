package members

import (
	"context"
	"errors"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/translate"
)

// loopState is the state that Run keeps between iterations. No other goroutine uses it.
type loopState struct {
	lastAnnounce       time.Time // last announcement or probe
	lastTransfer       time.Time // last automatic attempt to transfer leadership
	lastConfirmFailure time.Time // last failure of confirmMembership
	lastSlowTransfer   time.Time // last attempt to transfer leadership because of a slow disk
	wrongClockSince    time.Time // since when this leader's clock is wrong with no better voter known, or zero
	lastClockWarning   time.Time // last warning about the wrong clock
	lastSuccessor      string    // node to which this one last transferred leadership
	peerCursor         int       // round-robin position of pickPeer

	lastLevelPoll time.Time // last poll of the members' feature levels
	levelBlockers string    // members last logged as blocking a higher feature level
}

// Run tracks leadership and does the background work of a leader or follower until ctx ends.
//
// A leader numbers its commands within a command epoch, and cannot write until it has opened such
// an epoch. Run does that whenever the node becomes an unsealed leader.
func (s *Service) Run(ctx context.Context) {
	for ctx.Err() == nil {
		if !s.replica.Replayed.Load() && s.store.Leading() && s.store.Barrier(ctx) == nil {
			s.replica.Replayed.Store(true)
		}
		if !s.store.Leading() || !s.proposer.Unsealed() {
			s.proposer.EndEpoch()
			s.autopilot.reset()
			s.transferIfUnfit(ctx)
			s.announceOrProbe(ctx)
			s.confirmMembership(ctx)
			s.awaitLeadershipChange(ctx)
			continue
		}
		if s.proposer.Leading() {
			s.transferIfUnfit(ctx)
			s.reconcile(ctx)
			s.awaitLeadershipChange(ctx)
			continue
		}
		s.proposer.EndEpoch() // a command epoch may remain open from an earlier raft term
		s.autopilot.reset()
		if err := s.proposer.OpenEpoch(ctx); err == nil {
			s.node.WakeScheduler() // work may have become due while there was no leader
		} else if ctx.Err() == nil {
			s.log.Warn("could not take up leadership, trying again", "error", err)
			s.transferIfUnfit(ctx)
			if !errors.Is(translate.Error(err), errs.NoLeader) { // retry NoLeader at once: this node may lead again
				clock.Sleep(ctx, time.Second)
			}
		}
	}
}

// leadershipPoll bounds the delay in noticing a leadership change. It is a fallback: an unseal and
// most leadership changes wake Run immediately. A delay is safe, because every proposal and
// response checks the leader's raft term.
const leadershipPoll = 100 * time.Millisecond

func (s *Service) awaitLeadershipChange(ctx context.Context) {
	t := time.NewTimer(leadershipPoll)
	defer t.Stop()
	select {
	case <-t.C:
	case <-s.store.LeadershipChanged():
	case <-s.proposer.JustUnsealed:
	case <-ctx.Done():
	}
}
