package scheduler

import (
	"context"
	"time"

	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/clusterstate"
)

// maxSilence is how long the leader goes without a command while replicated time is ahead of the wall clock. It limits
// how much time is lost when the clock is set or the cluster restarts.
const maxSilence = 10 * time.Second

// untilTimeCheck returns how long the scheduler may sleep before it calls keepTime.
func untilTimeCheck(v *replica.View) time.Duration {
	now := v.Clock()
	switch {
	case now.Ahead != v.Ahead:
		return time.Second
	case now.Ahead != 0:
		return max(time.Second, maxSilence-time.Duration(now.Now-v.Time))
	}
	return tickInterval
}

// keepTime records a new distance between replicated time and the wall clock, and keeps an existing one current.
func (s *Scheduler) keepTime(ctx context.Context) {
	v := s.replica.View()
	if v == nil {
		return
	}

	now := v.Clock()
	changed := now.Ahead != v.Ahead
	silent := now.Ahead != 0 && time.Duration(now.Now-v.Time) >= maxSilence
	if !changed && !silent {
		return
	}

	_, err := s.proposer.Propose(ctx, random.ProposalID(), &clusterstate.Tick{})
	if err != nil && ctx.Err() == nil {
		s.repeats.Warn(s.log, "could not record the cluster's time, trying again", "error", err)
	}
}
