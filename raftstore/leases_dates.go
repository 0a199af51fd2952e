package raftstore

import (
	"time"

	"github.com/signet-kms/signet/raftstore/lease"
)

// Nodes timestamp everything they issue with the leader's clock. The leader timestamps revocations
// with the same clock, so a revocation is always dated after everything issued before it. Each
// serving lease carries a reading of that clock, which expires with the lease.

// leaderClock is a reading of a leader's wall clock.
type leaderClock struct {
	term     uint64
	wall     int64         // the leader's time in Unix nanoseconds; 0 from older releases, which do not send it
	sent     lease.Instant // local time when the reading was requested
	received lease.Instant // local time when the reading arrived
}

// earliest returns a lower bound on the leader's clock at the given instant. It allows for a local
// clock that runs up to 10% faster.
func (c *leaderClock) earliest(now lease.Instant) int64 {
	passed := int64(max(0, now-c.received))
	return c.wall + passed - passed/10
}

// latest returns an upper bound on the leader's clock at now.
func (c *leaderClock) latest(now lease.Instant) int64 {
	passed := int64(max(0, now-c.sent))
	return c.wall + passed + passed/10
}

// LeaderTime returns a lower bound on the leader's current wall clock, in Unix nanoseconds. Error:
// ErrNoLease.
func (l *Leases) LeaderTime() (int64, error) {
	if l.sole.Load() && l.store.Leading() {
		return l.soleTime()
	}
	c := l.lastClock.Load()
	now := bootTime()
	switch {
	case c == nil || now >= c.sent+lease.Instant(lease.Duration):
		return 0, ErrNoLease
	case c.wall == 0:
		return l.store.opts.Now().UnixNano(), nil
	}
	return c.earliest(now), nil
}

// DatedUntil returns an upper bound, in Unix nanoseconds, on the timestamps that nodes may have
// derived from outdated readings of the leader's clock. A reading becomes outdated when the leader
// changes or its clock is set back. A step back by more than largeStep has a bound of its own, beforeStep, which
// would otherwise hide every later one.
func (l *Leases) DatedUntil() (recent, beforeStep int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.leader != nil {
		l.compareClock(l.ownClock(l.leader.term))
	}
	return l.datedUntil, l.datedBeforeStep
}

// ownClock reads this node's wall clock. The node must be the leader of the given term.
func (l *Leases) ownClock(term uint64) *leaderClock {
	asked := bootTime()
	return &leaderClock{term, l.store.opts.Now().UnixNano(), asked, bootTime()}
}

// clockSlack is the largest backward clock step that is ignored. It allows for the small
// corrections that time synchronization makes.
const clockSlack = 50 * time.Millisecond

// compareClock raises l.datedUntil if a new clock reading shows that the leader changed or its
// clock went back. Nodes may keep deriving timestamps from the old reading until their leases
// expire, and the bound must cover those timestamps. The caller must hold l.mu.
func (l *Leases) compareClock(c *leaderClock) {
	l.setAsideLargeStep(c.wall)
	defer l.setAsideLargeStep(c.wall)

	old := l.lastClock.Load()
	over := c.received + lease.Instant(lease.Booking)
	most := c.wall + int64(2*MaxClockOffset+lease.Booking) // latest time that another leader's clock can show when its leases end
	switch {
	case old == nil || old.wall == 0 || c.term > old.term+1: // there is no reading from the previous term's leader, so assume the worst
		l.datedUntil = max(l.datedUntil, most)
	case c.term != old.term:
		l.datedUntil = max(l.datedUntil, min(most, old.latest(over)))
	case c.wall < old.earliest(c.sent)-int64(clockSlack):
		l.datedUntil = max(l.datedUntil, old.latest(over))
	}
}

// largeStep is the backward step of the clock beyond which replicated time runs ahead of it.
const largeStep = 10 * time.Minute

// setAsideLargeStep moves a bound that stems from a large step out of l.datedUntil. The caller must hold l.mu.
func (l *Leases) setAsideLargeStep(wall int64) {
	if wall == 0 || l.datedUntil-wall <= int64(largeStep) {
		return
	}

	l.datedBeforeStep = max(l.datedBeforeStep, l.datedUntil)
	l.datedUntil = 0
}
