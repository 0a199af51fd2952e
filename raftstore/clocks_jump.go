package raftstore

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/raftstore/lease"
)

const (
	// largeJump is how far a single voter's clock may jump forward and still be accepted immediately.
	largeJump = 4 * 24 * time.Hour
	// jumpHold is how long a single voter waits before it accepts a larger jump.
	jumpHold = 10 * time.Minute
)

// jumpGuard keeps a single voter, which has no other clock to compare with, from using a wall clock that has just
// jumped far ahead of its boot clock. It is safe for concurrent use. See DESIGN.md, "A single voter's clock".
type jumpGuard struct {
	storedTime   atomic.Int64 // the replicated time, in Unix nanoseconds
	storedAhead  atomic.Int64 // how far that time runs ahead of the wall clock, in nanoseconds
	acceptedTime atomic.Int64 // the wall clock that was last accepted, in Unix nanoseconds

	mu      sync.Mutex
	origin  time.Time     // of the accepted clock
	noticed lease.Instant // when the current jump was noticed, or 0
}

// NoteStoredTime tells a single voter the replicated time, and how far it runs ahead of the wall clock, in nanoseconds.
// A clock that jumps to about that time is being corrected, and is accepted immediately.
func (l *Leases) NoteStoredTime(nanos, ahead int64) {
	l.jumps.storedAhead.Store(ahead)
	l.jumps.storedTime.Store(nanos)
}

// jumpProblem explains why a single voter must not use this reading of its wall clock yet, or returns "".
func (l *Leases) jumpProblem(now time.Time) string {
	if l.store.opts.AcceptClockJumps {
		return ""
	}
	return l.jumps.problem(now, bootTime)
}

// accept makes a reading the one against which jumps are measured.
func (g *jumpGuard) accept(r clockReading) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.acceptedTime.Store(r.wall.UnixNano())
	g.origin = r.origin()
	g.noticed = 0
}

// problem explains why the wall clock must not be used yet, or returns "". Every request of a single node calls it,
// so it normally neither locks nor reads the boot clock.
func (g *jumpGuard) problem(wall time.Time, boot func() lease.Instant) string {
	stored := g.storedTime.Load()
	latestKnown := time.Unix(0, max(stored-g.storedAhead.Load(), g.acceptedTime.Load()))
	isCorrection := wall.Sub(time.Unix(0, stored)).Abs() <= largeJump
	if wall.Sub(latestKnown) <= largeJump || isCorrection {
		return ""
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	now := clockReading{wall, boot()}
	jump := now.origin().Sub(g.origin)
	if jump <= largeJump {
		return "" // the time has really passed, for example while the host was suspended
	}

	if g.noticed == 0 {
		g.noticed = now.boot
	}
	left := jumpHold - time.Duration(now.boot-g.noticed)
	if left <= 0 {
		return ""
	}

	return fmt.Sprintf("the clock of the only voter jumped %v ahead, to %s, which would expire tokens permanently; "+
		"if that time is wrong, correct the clock within %v; if it is right, wait that long or restart that node",
		jump.Round(time.Minute), wall.UTC().Format(time.RFC3339), left.Round(time.Second))
}
