package raftstore

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/raftstore/lease"
)

// Nodes take timestamps from the leader's clock. If that clock is set back or the leader changes,
// those timestamps may lie in the future, and DatedUntil gives an upper bound on them. It stays
// zero while the clock only moves forward.
func TestDatedUntilBoundsEarlierTimestamps(t *testing.T) {
	t.Parallel()
	const second = int64(time.Second)
	at := func(term uint64, wall, boot int64) *leaderClock {
		return &leaderClock{term, wall * second, lease.Instant(boot * second), lease.Instant(boot*second + second/100)}
	}
	for name, c := range map[string]struct {
		old, now    *leaderClock
		least, most int64 // range in which Leases.datedUntil must lie after compareClock, in seconds
	}{
		"goes on":                      {at(3, 1000, 50), at(3, 1001, 51), 0, 0},
		"was set ahead":                {at(3, 1000, 50), at(3, 1009, 51), 0, 0},
		"was set back":                 {at(3, 1000, 50), at(3, 997, 51), 1003, 1004},
		"was set back far":             {at(3, 1000, 50), at(3, 7, 51), 1003, 1004},
		"the next leader is behind":    {at(3, 1000, 50), at(4, 997, 51), 1003, 1004},
		"one in between was not heard": {at(3, 1000, 50), at(5, 1001, 51), 1013, 1014},
		"none was heard":               {nil, at(3, 1000, 50), 1012, 1013},
		"an earlier release led":       {at(3, 0, 50), at(4, 1000, 51), 1012, 1013},
		"heard long ago":               {at(3, 1000, 50), at(4, 100_950, 100_000), 100_962, 100_963},
	} {
		l := &Leases{}
		l.lastClock.Store(c.old)
		l.compareClock(c.now)
		if got := max(l.datedUntil, l.datedBeforeStep); got < c.least*second || got > c.most*second {
			t.Errorf("%s: dated until %v, want %d to %d s", name, time.Duration(got), c.least, c.most)
		}
	}
}

func TestALargeStepBackHidesNoLaterBound(t *testing.T) {
	t.Parallel()
	const second = int64(time.Second)
	l := &Leases{}
	for _, c := range []*leaderClock{
		{term: 3, wall: 9000 * second},
		{term: 3, wall: 1000 * second},
		{term: 4, wall: 997 * second},
	} {
		l.compareClock(c)
		l.lastClock.Store(c)
	}

	recent, beforeStep := l.DatedUntil()
	if got := recent / second; got != 1002 {
		t.Errorf("the recent bound is %d s, want 1002", got)
	}
	if got := beforeStep / second; got < 9000 {
		t.Errorf("the bound from before the step is %d s, want at least 9000", got)
	}
}
