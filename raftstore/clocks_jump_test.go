package raftstore

import (
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/raftstore/lease"
)

func (g *jumpGuard) problemAt(r clockReading) string {
	return g.problem(r.wall, func() lease.Instant { return r.boot })
}

func TestWhichJumpsASingleVoterHolds(t *testing.T) {
	t.Parallel()
	const m = time.Minute
	for _, c := range []struct {
		name          string
		accepted, now clockReading
		stored        clockReading
		held          bool
	}{
		{"no jump", readingAt(m, 0), readingAt(2*m, 0), readingAt(m, 0), false},
		{"at the limit", readingAt(m, 0), readingAt(2*m, largeJump), readingAt(m, 0), false},
		{"past the limit", readingAt(m, 0), readingAt(2*m, largeJump+m), readingAt(m, 0), true},
		{"a year back", readingAt(m, 0), readingAt(2*m, -year), readingAt(m, 0), false},
		{"suspended for a year", readingAt(m, 0), readingAt(year, 0), readingAt(m, 0), false},
		{"started after a year's downtime", readingAt(m, 0), readingAt(2*m, 0), readingAt(m, -year), false},
		{"corrected to the stored time", readingAt(m, -year), readingAt(2*m, 0), readingAt(m, -time.Hour), false},
		{"from far behind to far ahead", readingAt(m, -year), readingAt(2*m, year), readingAt(m, 0), true},
	} {
		g := &jumpGuard{}
		g.accept(c.accepted)
		g.storedTime.Store(c.stored.wall.UnixNano())

		if problem := g.problemAt(c.now); (problem != "") != c.held {
			t.Errorf("%s: the problem is %q, but the jump should be held: %t", c.name, problem, c.held)
		}
	}
}

// While replicated time runs ahead, a jump that stays short of it would count as elapsed time.
func TestJumpsWhileTheStoredTimeRunsAhead(t *testing.T) {
	t.Parallel()
	for jump, held := range map[time.Duration]bool{time.Hour: false, year / 3: true, year: false, 2 * year: true} {
		l := &Leases{}
		l.jumps.accept(readingAt(time.Minute, 0))
		l.NoteStoredTime(readingAt(time.Minute, year).wall.UnixNano(), int64(year))

		if problem := l.jumps.problemAt(readingAt(2*time.Minute, jump)); (problem != "") != held {
			t.Errorf("a jump of %v has the problem %q, but should be held: %t", jump, problem, held)
		}
	}
}

func TestAHeldJumpIsAcceptedAfterTenMinutes(t *testing.T) {
	t.Parallel()
	g := &jumpGuard{}
	g.accept(readingAt(time.Minute, 0))

	if got := g.problemAt(readingAt(time.Hour, year)); !strings.Contains(got, "within 10m0s") {
		t.Errorf("at the jump: got %q, want ten minutes left", got)
	}
	if got := g.problemAt(readingAt(time.Hour+9*time.Minute, year)); !strings.Contains(got, "within 1m0s") {
		t.Errorf("after nine minutes: got %q, want one minute left", got)
	}
	if got := g.problemAt(readingAt(time.Hour+jumpHold, year)); got != "" {
		t.Errorf("after ten minutes: %s", got)
	}

	g.accept(readingAt(time.Hour+jumpHold, year))
	if got := g.problemAt(readingAt(2*time.Hour, 2*year)); !strings.Contains(got, "within 10m0s") {
		t.Errorf("at the next jump: got %q, want ten minutes left", got)
	}
}

func TestADevelopmentNodeAcceptsEveryJump(t *testing.T) {
	t.Parallel()
	for _, accepts := range []bool{false, true} {
		l := &Leases{store: &Store{opts: Options{AcceptClockJumps: accepts, Now: time.Now}}}
		l.jumps.accept(l.readClock())

		if problem := l.jumpProblem(time.Now().Add(year)); (problem == "") != accepts {
			t.Errorf("with AcceptClockJumps=%t, the problem is %q", accepts, problem)
		}
	}
}
