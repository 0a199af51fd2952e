package replica

import (
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/raftstore"
)

// MaxClockOffset is how far the leader's clock may differ from the median of the voters' clocks.
// The limit matters because the leader's clock decides when tokens expire on all nodes.
const MaxClockOffset = raftstore.MaxClockOffset

// CheckClock returns an error if this node is the leader and its clock is too far from the other
// voters' clocks. Such a leader must not timestamp commands.
//
// With only two voters, there is no way to tell which clock is wrong. Neither voter can then lead
// while their clocks differ by more than twice MaxClockOffset.
func (r *Replica) CheckClock() error {
	off := r.ClockOffset()
	switch {
	case off > MaxClockOffset:
		return errs.WithSubcode(wire.SubcodeWrongClock,
			errs.Errorf(errs.NoLeader, "this leader's clock is %v behind the other nodes, so it rejects writes and "+
				"transfers leadership: correct its clock", off.Round(time.Second)))
	case off < -MaxClockOffset:
		return errs.WithSubcode(wire.SubcodeWrongClock,
			errs.Errorf(errs.NoLeader, "this leader's clock is %v ahead of the other nodes, so it rejects writes and "+
				"transfers leadership: correct its clock", -off.Round(time.Second)))
	}
	return nil
}

// CheckedNow returns the current time in Unix nanoseconds and checks whether the local clock has
// jumped. After a jump it discards the clock offsets measured for other nodes, since they are no
// longer valid.
func (r *Replica) CheckedNow() int64 {
	now := clock.Now()
	if jump := r.clockMonitor.observe(now); jump != 0 {
		r.clockJumped.Store(true)
		r.store.Leases().ForgetClocks()
		r.log.Warn("system clock jumped; scheduled key destruction is paused, and tokens may expire early or late; "+
			"check the clock", "by", jump)
	}
	return now.UnixNano()
}

// checkClockAfterJump returns an error if the leader's clock has jumped and has not yet been
// checked against the other nodes' clocks. That check usually happens at the next lease renewal.
// Until then writes are unsafe: one command timestamped far in the future would permanently expire
// tokens on all nodes.
func (r *Replica) checkClockAfterJump() error {
	if !r.clockJumped.Load() {
		return nil
	}
	if r.HasPeers() && !r.store.Leases().KnowsClocks() {
		return errs.WithSubcode(wire.SubcodeWrongClock,
			errs.Errorf(errs.NoLeader, "this leader's clock was set a moment ago and has not been compared with the other nodes yet; try again in a second"))
	}
	r.clockJumped.Store(false)
	return r.CheckClock()
}

// ClockSteady reports whether the local clock has had no recent jump. Irreversible work, such as
// destroying keys, requires a steady clock.
func (r *Replica) ClockSteady() bool { return r.clockMonitor.steady() }
