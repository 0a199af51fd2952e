package replica

import (
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/raftstore"
)

// maxClockOffset is the maximum distance of the leader's clock from the median of the voters'
// clocks. Tokens expire by the leader's clock throughout the cluster.
const maxClockOffset = raftstore.MaxClockOffset

// CheckClock returns an error if this node is the leader and its clock is too far off to timestamp
// commands. A cluster of two voters cannot tell which clock is wrong. Neither voter can lead while
// their clocks differ by more than twice maxClockOffset.
func (r *Replica) CheckClock() error {
	off := r.clockOffset()
	switch {
	case off > maxClockOffset:
		return errs.Errorf(errs.NoLeader, "this leader's clock is %v behind the other nodes, so it refuses writes and transfers leadership: correct its clock", off.Round(time.Second))
	case off < -maxClockOffset:
		return errs.Errorf(errs.NoLeader, "this leader's clock is %v ahead of the other nodes, so it refuses writes and transfers leadership: correct its clock", -off.Round(time.Second))
	}
	return nil
}

// CheckedNow returns the time in Unix nanoseconds and detects clock jumps. A jump discards the
// measured offsets of other nodes, which were relative to the old clock.
func (r *Replica) CheckedNow() int64 {
	now := clock.Now()
	if jump := r.clockMonitor.observe(now); jump != 0 {
		r.clockJumped.Store(true)
		r.store.Leases().ForgetClocks()
		r.log.Warn("the clock of this node jumped; nothing is destroyed for a while, and tokens may expire early or late: correct the clock", "by", jump)
	}
	return now.UnixNano()
}

// checkClockAfterJump blocks commands after a clock jump until the leader has compared clocks
// again, usually within one lease renewal. A single command dated far ahead would permanently
// expire tokens throughout the cluster.
func (r *Replica) checkClockAfterJump() error {
	if !r.clockJumped.Load() {
		return nil
	}
	if r.HasPeers() && !r.store.Leases().KnowsClocks() {
		return errs.Errorf(errs.NoLeader, "this leader's clock was set a moment ago and has not been compared with the other nodes yet; try again in a second")
	}
	r.clockJumped.Store(false)
	return r.CheckClock()
}

// ClockSteady reports whether the clock has run without a jump long enough for irreversible work.
func (r *Replica) ClockSteady() bool { return r.clockMonitor.steady() }
