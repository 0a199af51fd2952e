package replica

import (
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/raftstore"
)

// maxClockOffset is how far a leader's clock may be from the median of its voters'
// clocks. Its clock is what tokens expire by, in all the cluster.
const maxClockOffset = raftstore.MaxClockOffset

// CheckClock says why this leader must not stamp anything; nil on others, and while
// its clock is right as far as it knows. With two voters nobody can say whose clock
// is wrong: then neither leads while they differ by twice the bound.
func (r *Replica) CheckClock() error {
	off := r.clockOffset()
	switch {
	case off > maxClockOffset:
		return errs.Errorf(errs.NoLeader, "the clock of this node, which leads, is %v behind those of the others, so it writes nothing and hands over: put its clock right", off.Round(time.Second))
	case off < -maxClockOffset:
		return errs.Errorf(errs.NoLeader, "the clock of this node, which leads, is %v ahead of those of the others, so it writes nothing and hands over: put its clock right", -off.Round(time.Second))
	}
	return nil
}

// CheckedNow returns the time, unix nanoseconds, and notices a clock that jumped. What
// a leader knows of the clocks of others goes by its own, and is worth nothing then.
func (r *Replica) CheckedNow() int64 {
	now := clock.Now()
	if jump := r.clockMonitor.look(now); jump != 0 {
		r.clockSet.Store(true)
		r.store.Leases().ForgetClocks()
		r.log.Warn("the clock of this node jumped; nothing is destroyed for a while, and tokens may expire early or late: put it right", "by", jump)
	}
	return now.UnixNano()
}

// clockUnsure refuses to stamp anything on a leader whose clock was set a moment ago,
// until it can tell again whose is right: within a renewal of the leases, mostly. One
// command with a time far ahead would expire tokens in all the cluster, for good.
func (r *Replica) clockUnsure() error {
	if !r.clockSet.Load() {
		return nil
	}
	if r.HasPeers() && !r.store.Leases().KnowsClocks() {
		return errs.Errorf(errs.NoLeader, "the clock of this node, which leads, was set a moment ago, and is not compared with those of the others yet; try again in a second")
	}
	r.clockSet.Store(false)
	return r.CheckClock()
}

// ClockSteady reports whether the clock has run without a jump long enough for irreversible work.
func (r *Replica) ClockSteady() bool { return r.clockMonitor.steady() }
