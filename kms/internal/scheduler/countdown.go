package scheduler

import (
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
)

// countdowns holds a timer for each scheduled step of a key rotation, such as activating a key
// version. The timers use the monotonic clock, so setting the wall clock ahead cannot make them
// expire early. Only the goroutine of Scheduler.Run uses this type.
type countdowns map[stepID]countdown

type stepID struct {
	step   state.Step
	key    string // ID of the key that the step applies to
	number uint32
	at     int64
}

type countdown struct {
	start    time.Time     // when this process first saw the step
	duration time.Duration // how long after start the step is due
}

// maxCommitDelay is the longest that a command is assumed to take from being timestamped to being
// committed. It is used to estimate the time of a commit that this process did not observe.
const maxCommitDelay = time.Minute

// expired reports whether the countdown for d has ended. See remaining.
func (cs countdowns) expired(d *state.Due, now time.Time, stateTime int64) bool {
	return cs.remaining(d, now, stateTime) <= 0
}

// ready reports whether a step should run now. The wall clock counts as steady if it has not jumped
// recently.
//
// Activating or unpublishing a key version requires both an expired countdown and a steady clock.
// StepRotate only publishes a new version, so it runs as soon as its countdown expires or a steady
// wall clock reaches the due time. Using the wall clock keeps rotations on time after a host
// suspend, which pauses the countdown.
func (cs countdowns) ready(d *state.Due, now time.Time, stateTime int64, steady bool) bool {
	if d.Step == state.StepRotate {
		return cs.expired(d, now, stateTime) || steady && now.UnixNano() >= d.At
	}
	return cs.expired(d, now, stateTime) && steady
}

// remaining returns the time until the step d is due on both the wall clock and the monotonic
// clock. The first call for a step starts its countdown.
//
// Some steps must also wait for propagationDelay after the commit of the command that scheduled
// them. The commit time is not recorded, so the earlier of two upper bounds is used: when this
// process first saw the step, and the command's timestamp plus maxCommitDelay.
//
// stateTime is the latest timestamp in the replicated state. If the local clock is behind
// stateTime, the countdown's length is computed from stateTime. A slow clock would otherwise make
// the countdown too long, even after the clock was corrected.
func (cs countdowns) remaining(d *state.Due, now time.Time, stateTime int64) time.Duration {
	id := stepID{d.Step, d.Key.ID(), d.Number, d.At}
	c, ok := cs[id]
	if !ok {
		c = countdown{now, time.Duration(d.At - max(stateTime, now.UnixNano()))}
		cs[id] = c
	}
	passed := now.Sub(c.start)
	left := max(time.Duration(d.At-now.UnixNano()), c.duration-passed)
	if d.Since == 0 {
		return left
	}
	return max(left, min(propagationDelay(d)-passed, time.Duration(d.Since-now.UnixNano())+maxCommitDelay+propagationDelay(d)))
}

// propagationDelay returns how long clients may keep using outdated data after a step is scheduled.
// It adds two periods: how long a partitioned node can serve the old state on its lease, and how
// long that node's responses stay valid.
func propagationDelay(d *state.Due) time.Duration {
	return raftstore.LongestLease + time.Duration(d.Lasts)
}

// watch starts countdowns for new steps and returns the earliest due time in Unix nanoseconds, or 0
// if there are no steps. Every node calls it, since any may become the leader.
func (cs countdowns) watch(v *replica.View) (next int64) {
	now := clock.Now()
	v.EachDueAt(now.UnixNano(), func(d state.Due) {
		at := now.Add(cs.remaining(&d, now, v.WallTime())).UnixNano()
		if d.Step == state.StepRotate {
			at = d.At
		}
		if next == 0 || at < next {
			next = at
		}
	})
	return next
}

// prune drops the countdowns of steps that are no longer scheduled.
func (cs countdowns) prune(scheduled []state.Due) {
	keep := make(map[stepID]bool, len(scheduled))
	for i := range scheduled {
		keep[stepID{scheduled[i].Step, scheduled[i].Key.ID(), scheduled[i].Number, scheduled[i].At}] = true
	}
	for id := range cs {
		if !keep[id] {
			delete(cs, id)
		}
	}
}
