package audit

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/poll"
)

// flooded opens a log with a fake clock.
func flooded(t *testing.T) (*Log, *clock) {
	c := newClock()
	l := mustOpen(t, Options{Now: c.Now})
	if l.LowSpace() {
		t.Skip("needs 64 MiB free in the temporary directory")
	}
	return l, c
}

// loggedRefusals returns how many refused requests the log holds, individually and in summaries.
func loggedRefusals(t *testing.T, l *Log) (single int, counted int64, summaries []Parsed) {
	t.Helper()
	l.drain()
	recs := readLog(t, logPath(l))
	summaries = find(recs, "audit/refused")
	for _, r := range summaries {
		counted += r.Count
	}
	return len(find(recs, "auth")), counted, summaries
}

func refusal(i int) *Record {
	return &Record{Type: TypeRequest, Operation: "auth", Outcome: OutcomeRefused, Code: "permission_denied", RequestID: fmt.Sprint(i)}
}

// Ten refusals per second are recorded individually and the rest are counted.
func TestRefuseOneSource(t *testing.T) {
	t.Parallel()
	l, c := flooded(t)
	for second := range 3 {
		for i := range 1000 {
			l.Refuse(refusal(i), "192.0.2.1")
		}
		l.tick(c.Now())
		poll.Eventually(t, "records and count", func() bool {
			single, counted, _ := loggedRefusals(t, l)
			l.tick(c.Now())
			return single == 10*(second+1) && counted >= int64(990*second)
		})
		c.add(time.Second)
		l.tick(c.Now())
	}
	single, counted, summaries := loggedRefusals(t, l)
	if single != 30 || counted != 2970 || l.Stats().Suppressed != 2970 {
		t.Errorf("%d recorded singly, %d counted", single, counted)
	}
	last := time.Time{}
	for _, r := range summaries {
		if r.Time.Sub(last) < time.Second {
			t.Errorf("two summaries within a second: %v and %v", last, r.Time)
		}
		last = r.Time
		if r.Fields["permission_denied"] != strconv.FormatInt(r.Count, 10) || r.Type != TypeSummary {
			t.Errorf("summary %+v", r.Record)
		}
	}
}

// At most 100 refusals per second are recorded individually across all sources. A flooding source
// cannot use up another's share.
func TestRefuseManySources(t *testing.T) {
	t.Parallel()
	l, c := flooded(t)
	for i := range 5000 {
		l.Refuse(refusal(i), "192.0.2.1")
	}
	for i := range 5 {
		l.Refuse(refusal(i), "192.0.2.2")
	}
	if single, _, _ := loggedRefusals(t, l); single != 15 {
		t.Errorf("%d recorded singly of 10 and 5", single)
	}
	for i := range 50_000 {
		l.Refuse(refusal(i), "2001:db8::"+strconv.FormatInt(int64(i), 16))
	}
	l.flood.mu.Lock()
	sources := len(l.flood.sources)
	l.flood.mu.Unlock()
	if sources > maxSources {
		t.Errorf("%d sources kept", sources)
	}
	if single, _, _ := loggedRefusals(t, l); single != 100 {
		t.Errorf("%d recorded singly in a second", single)
	}
	c.add(10 * time.Second)
	l.tick(c.Now())
	l.flood.mu.Lock()
	sources = len(l.flood.sources)
	l.flood.mu.Unlock()
	if sources != 0 {
		t.Errorf("%d sources kept after their limits have filled up", sources)
	}
	l.Refuse(refusal(0), "192.0.2.9")
	l.Close()
	single, counted, _ := loggedRefusals(t, l)
	if single != 101 || counted != 55_005-100 {
		t.Errorf("%d recorded singly, %d counted", single, counted)
	}
}

// Refusals are still counted while the log is failing.
func TestRefuseWhileFailing(t *testing.T) {
	t.Parallel()
	l, c := flooded(t)
	takeAway(t, l)
	for i := range 8 {
		l.Refuse(refusal(i), "192.0.2.1")
	}
	mustRefuse(t, l, errDirectory)
	l.drain()
	l.tick(c.Now())
	putBack(t, l)
	resumed(t, l, 1) // the audit/resumed record counts the failed Append, but not the Refuse calls
	c.add(time.Second)
	l.tick(c.Now())
	if single, counted, _ := loggedRefusals(t, l); single != 0 || counted != 8 {
		t.Errorf("%d recorded singly, %d counted, of 8", single, counted)
	}
}

// When disk space is low, refused unauthenticated requests are counted instead of recorded. Other
// requests are still recorded. The count is written once there is space.
func TestRefuseLowSpace(t *testing.T) {
	t.Parallel()
	mount := tmpfs(t, "8m")
	c := newClock()
	l := mustOpen(t, Options{Dir: filepath.Join(mount, "audit"), Now: c.Now})
	if !l.LowSpace() {
		t.Fatal("8 MiB are not low")
	}
	for i := range 5 {
		l.Refuse(refusal(i), "192.0.2.1")
	}
	c.add(time.Minute)
	l.tick(c.Now())
	mustAppend(t, l, &Record{Operation: "transit/sign"})
	if single, counted, _ := loggedRefusals(t, l); single != 0 || counted != 0 {
		t.Errorf("wrote %d records and a count of %d", single, counted)
	}
	resize(t, mount, "128m")
	l.tick(c.Now())
	if l.LowSpace() {
		t.Error("128 MiB are low")
	}
	l.Refuse(refusal(5), "192.0.2.1")
	if single, counted, _ := loggedRefusals(t, l); single != 1 || counted != 5 {
		t.Errorf("%d recorded singly, %d counted", single, counted)
	}
}

// Refuse returns while the disk hangs, and its memory use is bounded.
func TestRefuseDoesNotWait(t *testing.T) {
	t.Parallel()
	l, c := flooded(t)
	hang(l.journal)
	const n = 3000
	for i := range n {
		r := refusal(i)
		r.Path = string(make([]byte, 5000))
		l.Refuse(r, fmt.Sprint(i%500))
		if i%100 == 0 {
			c.add(time.Second)
		}
	}
	l.flood.mu.Lock()
	if size := len(l.flood.queue.buf); size > maxQueue+MaxRecord {
		t.Errorf("%d bytes queued", size)
	}
	l.flood.mu.Unlock()
	unhang(l.journal)
	l.Close()
	if single, counted, _ := loggedRefusals(t, l); int64(single)+counted != n || single < 30 {
		t.Errorf("%d recorded singly, %d counted, of %d", single, counted, n)
	}
}

// Client-chosen names cannot grow a tally without bound.
func TestTallyBound(t *testing.T) {
	t.Parallel()
	var x tally
	for i := range 1000 {
		x.add(fmt.Sprint("name", i), 1)
	}
	x.add("", 5)
	x.add("since", 1)
	if len(x) > maxNames+1 || x["other"] < 900 {
		t.Errorf("%d names, %d other", len(x), x["other"])
	}
}

// Calls to Count produce one summary record per minute, and none in a minute without calls. No
// counts are lost if the log fails or is closed.
func TestCount(t *testing.T) {
	t.Parallel()
	l, c := flooded(t)
	counted := func() []Parsed { return find(readLog(t, logPath(l)), "audit/public-reads") }
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for range 25 {
				l.Count("sys/health")
			}
		})
	}
	wg.Wait()
	l.Count("sys/seal-status")
	begin := c.Now()
	c.add(59 * time.Second)
	l.tick(c.Now())
	if n := len(counted()); n != 0 {
		t.Fatalf("%d summaries before the minute is over", n)
	}
	c.add(time.Second)
	l.tick(c.Now())
	got := counted()
	if len(got) != 1 || got[0].Count != 101 || got[0].Type != TypeSummary || got[0].Fields["sys/health"] != "100" ||
		got[0].Fields["sys/seal-status"] != "1" || got[0].Fields["since"] != begin.Format(time.RFC3339Nano) {
		t.Fatalf("summaries %+v", got)
	}
	c.add(5 * time.Minute)
	l.tick(c.Now())
	if n := len(counted()); n != 1 {
		t.Errorf("%d summaries though nothing was read", n)
	}
	l.Count("sys/health")
	takeAway(t, l)
	mustRefuse(t, l, errDirectory)
	c.add(time.Minute)
	l.tick(c.Now())
	putBack(t, l)
	resumed(t, l, 1)
	l.Count("sys/health")
	l.Close()
	if got := counted(); len(got) != 2 || got[1].Count != 2 {
		t.Errorf("after a failure and Close: %+v", got)
	}
}

// A source that causes long records reaches its own byte limit before it can use up the node-wide
// limit.
func TestRefusalsHaveABudgetOfBytes(t *testing.T) {
	t.Parallel()
	for sources, perHour := range map[int]int64{1: bytesPerSource, 40: bytesPerNode} {
		l, c := flooded(t)
		long := refusal(0)
		long.Path = strings.Repeat("x", 8000)
		const seconds = 10
		for range seconds {
			for i := range min(sources*perSource, perNode) {
				l.Refuse(long, fmt.Sprint(i%sources))
			}
			l.drain()
			c.add(time.Second)
			l.tick(c.Now())
		}
		before := l.Stats().Suppressed
		l.Refuse(refusal(1), "another")
		if sources == 1 && l.Stats().Suppressed != before {
			t.Error("one source has used up the bytes of another")
		}
		must(t, l.Close())
		if size, most := fileSize(t, l), perHour/4+perHour*seconds/3600+8000; size > most || size < most/2 {
			t.Errorf("%d sources wrote %d bytes, want about %d", sources, size, most)
		}
	}
}
