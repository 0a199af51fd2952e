package raftstore

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/raftstore/lease"
)

const year = 365 * 24 * time.Hour

// offsets has how far each node's clock is ahead of that of node "a", which is the leader.
type offsets = map[string]time.Duration

func votersOf(count int) []string { return []string{"a", "b", "c", "d", "e"}[:count] }

// readingAt returns a reading, taken at the given time since boot, of a clock that is ahead of the real time.
func readingAt(boot, ahead time.Duration) clockReading {
	booted := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	return clockReading{booted.Add(boot + ahead), lease.Instant(boot)}
}

// A leader decides which clocks are right only after hearing from enough voters. If it knows just
// two clocks and they disagree, it cannot tell which is wrong. A guess could transfer leadership to
// the faulty node.
func TestLeaderJudgesClocksOnlyWithEnoughOffsets(t *testing.T) {
	t.Parallel()
	const h, s = time.Hour, time.Second
	for _, c := range []struct {
		name    string
		voters  int
		offsets offsets
		waited  bool
		want    string // the voters with right clocks, or "?" if undecided
	}{
		{"a single voter", 1, offsets{"a": 0}, false, "a"},
		{"its own alone", 3, offsets{"a": 0}, true, "?"},
		{"a replica doesn't count", 3, offsets{"a": 0, "replica": 0}, true, "?"},
		{"two of three agree", 3, offsets{"a": 0, "b": s}, false, "ab"},
		{"two of three differ", 3, offsets{"a": 0, "b": h}, false, "?"},
		{"two of three differ, and the third is silent", 3, offsets{"a": 0, "b": h}, true, ""},
		{"the third decides", 3, offsets{"a": 0, "b": h, "c": 0}, false, "ac"},
		{"its own is ahead", 3, offsets{"a": 0, "b": -h, "c": -h}, false, "bc"},
		{"its own is behind", 3, offsets{"a": 0, "b": h, "c": h}, false, "bc"},
		{"its own is at the limit", 3, offsets{"a": 0, "b": 5 * s, "c": 5 * s}, false, "abc"},
		{"its own is past the limit", 3, offsets{"a": 0, "b": 5*s + 1, "c": 5*s + 1}, false, "bc"},
		{"all of three differ", 3, offsets{"a": 0, "b": h, "c": 2 * h}, false, ""},
		{"three of five respond and differ", 5, offsets{"a": 0, "b": h, "c": -h}, true, ""},
		{"three that differ a little", 3, offsets{"a": 0, "b": 6 * s, "c": -6 * s}, false, "a"},
		{"two that differ", 2, offsets{"a": 0, "b": h}, false, ""},
		{"two that agree", 2, offsets{"a": 0, "b": 6 * s}, false, "ab"},
		{"two wrong of five first", 5, offsets{"a": 0, "b": h, "c": h}, false, "?"},
		{"two wrong of five and two right", 5, offsets{"a": 0, "b": h, "c": h, "d": 0}, false, "?"},
		{"two wrong of five", 5, offsets{"a": 0, "b": h, "c": h, "d": 0, "e": 0}, false, "ade"},
		{"three of five agree", 5, offsets{"a": 0, "c": 0, "e": s}, false, "ace"},
		{"two of five are down, and one is wrong", 5, offsets{"a": 0, "b": h, "c": 0}, true, "ac"},
	} {
		report := judgeClocks(c.offsets, votersOf(c.voters), c.waited)

		got := strings.Join(report.Right, "")
		if !report.Decided {
			got += "?"
		}
		if got != c.want {
			t.Errorf("%s: right clocks are %q, want %q", c.name, got, c.want)
		}

		mayWrite := strings.Contains(c.want, "a")
		if (report.Problem == "") != mayWrite {
			t.Errorf("%s: the problem is %q, but writes should be allowed: %t", c.name, report.Problem, mayWrite)
		}
	}
}

func TestWrongClocksWithholdLeases(t *testing.T) {
	t.Parallel()
	var (
		followerAhead = offsets{"a": 0, "b": year, "c": 0, "replica": -6 * time.Second}
		leaderAhead   = offsets{"a": 0, "b": -year, "c": -year}
		disputed      = offsets{"a": 0, "b": year, "replica": time.Second}
	)
	for _, c := range []struct {
		name    string
		offsets offsets
		steady  bool
		holder  string
		want    string // the refusal's code, or "" for a lease
	}{
		{"a right leader", followerAhead, false, "a", ""},
		{"a right follower", followerAhead, false, "c", ""},
		{"a wrong follower", followerAhead, false, "b", codeClock},
		{"a wrong replica", followerAhead, false, "replica", codeClock},
		{"a node that wasn't read", followerAhead, false, "other", codeLeaderClock},
		{"a wrong leader", leaderAhead, false, "a", codeClock},
		{"the follower of a wrong leader", leaderAhead, false, "b", codeLeaderClock},
		{"a leader without a comparison", offsets{"a": 0}, false, "a", codeLeaderClock},
		{"a disputed leader", disputed, false, "a", codeLeaderClock},
		{"the follower of a disputed leader", disputed, false, "b", codeLeaderClock},
		{"a steady leader", disputed, true, "a", ""},
		{"a node that agrees with a steady leader", disputed, true, "replica", ""},
		{"a node that disagrees with a steady leader", disputed, true, "b", codeLeaderClock},
	} {
		report := judgeClocks(c.offsets, votersOf(3), true)
		report.Steady = c.steady

		refusal := &PeerError{}
		_ = errors.As(report.leaseRefusal(c.holder), &refusal) // a lease leaves the code empty
		if refusal.Code != c.want {
			t.Errorf("%s: got %q (%s), want %q", c.name, refusal.Code, refusal.Text, c.want)
		}
	}
}

// confirmedClocks returns the clocks of leader "a" a minute after boot, when "b" has just confirmed its clock.
func confirmedClocks() *clocks {
	now := readingAt(time.Minute, 0)
	c := &clocks{}
	c.restart(now)
	c.note("b", now)
	c.setRight(now.origin())
	return c
}

func TestReadingsOfOtherClocksExpire(t *testing.T) {
	t.Parallel()
	c := confirmedClocks()

	if report := c.compare("a", readingAt(time.Minute+readingTTL-1, 0), votersOf(3)); report.Problem != "" {
		t.Errorf("with a recent reading: %s", report.Problem)
	}

	report := c.compare("a", readingAt(time.Minute+readingTTL, 0), votersOf(3))
	if report.Decided {
		t.Error("an expired reading decided the comparison")
	}
	if !report.Steady {
		t.Error("a clock that hasn't jumped isn't steady")
	}
}

// A jump takes effect with the very reading that shows it, so no command can be timestamped in between.
func TestAJumpNeedsANewComparison(t *testing.T) {
	t.Parallel()
	c := confirmedClocks()
	jumped := readingAt(time.Minute, year)

	report := c.compare("a", jumped, votersOf(3))
	if report.Problem != undecidedProblem {
		t.Errorf("after a jump, the problem is %q, want an undecided comparison", report.Problem)
	}
	if report.Steady {
		t.Error("a clock that has jumped is steady")
	}

	c.note("b", jumped)
	if report := c.compare("a", jumped, votersOf(3)); report.Problem != "" {
		t.Errorf("after a quorum has made the same jump: %s", report.Problem)
	}
}

func TestAQuorumOverrulesASteadyClock(t *testing.T) {
	t.Parallel()
	c := confirmedClocks()
	c.note("b", readingAt(time.Minute, time.Hour))
	c.note("c", readingAt(time.Minute, time.Hour))

	if report := c.compare("a", readingAt(time.Minute, 0), votersOf(3)); report.Steady {
		t.Error("a clock that a quorum contradicts is steady")
	}
}

func TestClockOfResponse(t *testing.T) {
	t.Parallel()
	const date = "Thu, 01 Jan 1970 00:01:00 GMT"
	for name, c := range map[string]struct {
		header http.Header
		want   time.Time
	}{
		"this release":     {http.Header{headerClock: {"7"}, "Date": {date}}, time.Unix(0, 7)},
		"an older release": {http.Header{"Date": {date}}, time.UnixMilli(60_500)},
	} {
		if got, ok := clockOfResponse(c.header); !ok || !got.Equal(c.want) {
			t.Errorf("%s: got %v and %t, want %v", name, got, ok, c.want)
		}
	}

	if got, ok := clockOfResponse(http.Header{"Date": {"soon"}}); ok {
		t.Errorf("a response without a clock: got %v", got)
	}
}
