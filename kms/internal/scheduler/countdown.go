package scheduler

import (
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
)

// countdowns records when this process first saw each scheduled step, and how much time remained
// then. It uses the monotonic clock, so setting the wall clock ahead cannot activate or unpublish a
// version early. Only the Run goroutine uses it.
type countdowns map[stepID]countdown

type stepID struct {
	step   state.Step
	key    string // stored.Key.ID
	number uint32
	at     int64
}

type countdown struct {
	start    time.Time     // when this process first saw the step
	duration time.Duration // time that remained at start
}

// maxCommitDelay is the longest assumed delay between a command's timestamp and its commit. It
// applies when this process did not see the commit happen.
const maxCommitDelay = time.Minute

// expired reports whether the countdown for d has ended. See remaining.
func (cs countdowns) expired(d *state.Due, now time.Time, stateTime int64) bool {
	return cs.remaining(d, now, stateTime) <= 0
}

// ready reports whether d should run now. To activate or unpublish a version, both the wall clock
// and the monotonic clock must have reached the due time, with no recent clock jump.
//
// A rotation only publishes a new version, so it may also run by the wall clock alone if that has
// not jumped recently. This keeps rotations on time after the host was suspended, which stops the
// monotonic clock.
func (cs countdowns) ready(d *state.Due, now time.Time, stateTime int64, steady bool) bool {
	if d.Step == state.StepRotate {
		return cs.expired(d, now, stateTime) || steady && now.UnixNano() >= d.At
	}
	return cs.expired(d, now, stateTime) && steady
}

// remaining returns the time until d is due by both the wall clock and the monotonic clock. The
// first call for a step starts its countdown.
//
// A step may also have to wait for partitioned nodes (see propagationDelay). That wait starts when
// this process first saw the command, because the command's timestamp can be long before its commit
// on a slow disk. If the process saw the command late, as after a restart, the wait starts at the
// timestamp plus maxCommitDelay.
//
// stateTime is the replicated time of the state that d came from. If the local clock is behind it,
// the countdown is measured from stateTime. Otherwise the clock's error would still delay the step
// after the clock was corrected.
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

// propagationDelay returns how long clients may still rely on the old state after d was scheduled,
// counted from the commit. A partitioned node serves the old state until its lease ends, and its
// responses then remain valid for d.Lasts.
func propagationDelay(d *state.Due) time.Duration {
	return raftstore.LongestLease + time.Duration(d.Lasts)
}

// watch starts countdowns for new steps and returns the earliest due time in Unix nanoseconds, or 0
// if there are no steps. Every node calls it, since any may become the leader.
func (cs countdowns) watch(v *replica.View) (next int64) {
	now := clock.Now()
	v.EachDue(func(d state.Due) {
		at := now.Add(cs.remaining(&d, now, v.Time)).UnixNano()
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
