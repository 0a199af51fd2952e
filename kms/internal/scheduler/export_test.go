package scheduler

import (
	"time"

	"github.com/signet-kms/signet/kms/state"
)

// Internals for the tests that run on a whole node.

type Waits = waits

var Activate = (*Scheduler).activate
var StepDue = (*Scheduler).stepDue
var Watch = (*waits).watch

// Left returns the time that was left to each step when it was first seen.
func (w waits) Left() map[state.Step]time.Duration {
	out := map[state.Step]time.Duration{}
	for id, seen := range w {
		out[id.step] = seen.left
	}
	return out
}
