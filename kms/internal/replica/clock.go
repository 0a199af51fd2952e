package replica

import (
	"context"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
)

// CheckClock returns an error if this node is the leader and has found that it can't trust its clock. It returns nil
// while the comparison with the other voters is still in progress.
func (r *Replica) CheckClock() error {
	report := r.CompareClocks(clock.Now())
	if !report.Decided || report.Problem == "" {
		return nil
	}
	return clockRejectsWrites(report.Problem)
}

func clockRejectsWrites(problem string) error {
	return errs.WithSubcode(wire.SubcodeWrongClock,
		errs.Errorf(errs.NoLeader, "the cluster rejects writes because %s", problem))
}

// timestamp returns the time for a new command, in Unix nanoseconds. It fails with errs.NoLeader unless this very
// reading of the clock is confirmed, because one command from the future would permanently expire tokens on all nodes.
func (r *Replica) timestamp() (int64, error) {
	now := r.CheckedNow()
	if report := r.CompareClocks(time.Unix(0, now)); report.Problem != "" {
		return 0, clockRejectsWrites(report.Problem)
	}
	return now, nil
}

// awaitClockComparison waits until this leader has read enough clocks to judge its own. After an election or a jump of
// the clock, that takes one lease renewal. If the wait ends early, timestamp rejects the write.
func (p *Proposer) awaitClockComparison(ctx context.Context) {
	decided := func() bool { return p.replica.CompareClocks(clock.Now()).Decided || !p.Leading() }
	if !decided() { // every write comes here, and only a wait needs a timer
		p.replica.Await(ctx, electionTimeout, decided)
	}
}

// CheckedNow returns the current time in Unix nanoseconds. If the local clock has jumped, it pauses irreversible work;
// see ClockSteady.
func (r *Replica) CheckedNow() int64 {
	now := clock.Now()
	if jump := r.clockMonitor.observe(now); jump != 0 {
		r.log.Warn("system clock jumped; scheduled key destruction is paused, and tokens may expire early or late; "+
			"check the clock", "by", jump)
	}
	return now.UnixNano()
}

// ClockSteady reports whether the local clock has had no recent jump. Irreversible work, such as
// destroying keys, requires a steady clock.
func (r *Replica) ClockSteady() bool { return r.clockMonitor.steady() }
