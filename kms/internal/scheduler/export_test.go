package scheduler

import (
	"time"

	"github.com/signet-kms/signet/kms/state"
)

// Internals for the tests that run on a whole node.

type Countdowns = countdowns

var (
	Activate = (*Scheduler).activate
	RunIfDue = (*Scheduler).runIfDue
	Watch    = (*countdowns).watch
)

// Durations returns the full length of each step's countdown: the time that remained when the
// scheduler first saw the step.
func (cs countdowns) Durations() map[state.Step]time.Duration {
	out := map[state.Step]time.Duration{}
	for id, c := range cs {
		out[id.step] = c.duration
	}
	return out
}
