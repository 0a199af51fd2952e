package replica

import (
	"time"
)

// Internals for the tests that run on a whole node.

const MaxClockOffset = maxClockOffset

var MayServe = (*Replica).mayServe
var Publish = (*Replica).publish
var Submit = (*Proposer).submit

func (r *Replica) SetClockOffset(off time.Duration) {
	r.clockOffset = func() time.Duration { return off }
}

func (r *Replica) SimulateClockJump() {
	r.clockMonitor.mu.Lock()
	defer r.clockMonitor.mu.Unlock()
	r.clockMonitor.advance(time.Hour, time.Second, time.Now())
}
