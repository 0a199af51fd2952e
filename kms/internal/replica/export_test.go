package replica

import (
	"time"
)

// Internals for the tests in package replica_test.

const MaxClockOffset = maxClockOffset

var (
	MayServe = (*Replica).mayServe
	Publish  = (*Replica).publish
	Submit   = (*Proposer).submit
)

// SetClockOffset overrides the measured offset between this node's clock and its peers.
func (r *Replica) SetClockOffset(off time.Duration) {
	r.clockOffset = func() time.Duration { return off }
}

// SimulateClockJump makes the clock monitor observe a one-hour jump.
func (r *Replica) SimulateClockJump() {
	r.clockMonitor.mu.Lock()
	defer r.clockMonitor.mu.Unlock()
	r.clockMonitor.advance(time.Hour, time.Second, time.Now())
}
