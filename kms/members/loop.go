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
	lastAnnounce       time.Time // when announceOrProbe last contacted a peer
	lastAccepted       time.Time // when a peer last accepted this node's announcement
	lastTransfer       time.Time // when this node last tried an automatic leadership transfer
	lastConfirmFailure time.Time // when confirmMembership last failed
	lastSlowTransfer   time.Time // when this node last tried a transfer because its disk was slow
	wrongClockSince    time.Time // when this leader began waiting for a successor with a correct clock, or zero
	warnedLeaderless   bool      // whether the log's latest word on the leader is that there is none
	lastSuccessor      string    // id of the node that this node last transferred leadership to
	handovers          handoverPacer
	peerCursor         int // position in the member list, from which pickPeer picks peers in turn

	lastLevelPoll time.Time // when this leader last polled the members' feature levels
	levelBlockers string    // members that block a higher feature level, as last reported in the server log
}

// Run tracks leadership and does the background work of a leader or follower until ctx ends.
//
// Before a new leader can write, it must open a command epoch: a fresh sequence of numbers for its
// raft commands. Run opens one whenever the node becomes an unsealed leader.
func (s *Service) Run(ctx context.Context) {
	for ctx.Err() == nil {
		s.logMissingLeader()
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
			s.handOverIfUnreachable(ctx)
			s.transferIfUnfit(ctx)
			s.reconcile(ctx)
			s.awaitLeadershipChange(ctx)
			continue
		}
		s.proposer.EndEpoch() // if this node also led in an earlier raft term, the epoch that it opened then may still be open
		s.autopilot.reset()
		if err := s.proposer.OpenEpoch(ctx); err == nil {
			s.node.WakeScheduler() // scheduled tasks may have become due while there was no leader
		} else if ctx.Err() == nil {
			s.repeats.Warn(s.log, "elected as leader, but can't accept writes yet; retrying", "error", err)
			s.transferIfUnfit(ctx)
			if !errors.Is(translate.Error(err), errs.NoLeader) { // back off after any error other than lost leadership
				clock.Sleep(ctx, time.Second)
			}
		}
	}
}

// leaderlessWarningAfter is long enough for several elections.
const leaderlessWarningAfter = 5 * time.Second

// logMissingLeader warns while this node has been without a leader for a while, and logs when it has one again.
func (s *Service) logMissingLeader() {
	if leader, _ := s.store.Leader(); leader != "" {
		if s.loop.warnedLeaderless {
			s.log.Info("this node has a leader again", "leader", leader)
		}
		s.loop.warnedLeaderless = false
		return
	}

	duration := s.store.Leaderless()
	if duration < leaderlessWarningAfter {
		return
	}

	s.loop.warnedLeaderless = true
	if s.replica.Excluded() {
		s.repeats.Warn(s.log, "the other nodes reject this node because it was removed from the cluster")
		return
	}
	s.repeats.Warn(s.log, "no leader; check that a quorum of voters is running and reachable",
		"duration", duration.Round(time.Second))
}

// leadershipPoll is how often Run checks for a leadership change. Polling is a fallback: an unseal
// and most leadership changes wake Run immediately. Noticing a change late is safe, because the
// leader's raft term is checked for every proposal and response.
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
