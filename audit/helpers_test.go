package audit

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

func TestMain(m *testing.M) {
	if os.Getenv(childEnv) != "" {
		child()
		os.Exit(0)
	}
	if scenario := os.Getenv(crashEnv); scenario != "" {
		crashChild(scenario)
		os.Exit(0)
	}
	goleak.VerifyTestMain(m) // checks that Log.Close leaves no goroutine running
}

// mustOpen opens a log. It defaults to DurabilityOS, which is faster.
func mustOpen(t testing.TB, o Options) *Log {
	t.Helper()
	if o.Dir == "" {
		o.Dir = t.TempDir()
	}
	if o.Durability == "" {
		o.Durability = DurabilityOS
	}
	l, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func mustAppend(t testing.TB, l *Log, recs ...*Record) {
	t.Helper()
	if err := l.Append(recs...); err != nil {
		t.Fatal(err)
	}
}

// readLog reads and validates a log. It retries if the last record is still being written.
func readLog(t testing.TB, path string) []Parsed {
	t.Helper()
	for try := 0; ; try++ {
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		var recs []Parsed
		err = Read(bytes.NewReader(b), func(line []byte, rec Parsed) error {
			recs = append(recs, rec)
			return nil
		})
		if err == nil {
			return recs
		}
		if !errors.Is(err, ErrTorn) || try > 100 {
			t.Fatalf("reading the log: %v\n%s", err, b)
		}
		time.Sleep(time.Millisecond)
	}
}

func logPath(l *Log) string { return l.journal.file.path }

// find returns the records of an operation.
func find(recs []Parsed, operation string) []Parsed {
	var out []Parsed
	for _, r := range recs {
		if r.Operation == operation {
			out = append(out, r)
		}
	}
	return out
}

// clock is a fake clock.
type clock struct {
	mu  sync.Mutex
	now time.Time
}

func newClock() *clock { return &clock{now: time.Date(2026, 11, 3, 12, 0, 0, 0, time.UTC)} }

func (c *clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

func (c *clock) add(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
}

// fill uses up all free space on a file system and returns a function that frees it.
func fill(t *testing.T, mount string) (free func()) {
	t.Helper()
	name := filepath.Join(mount, "filler")
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for size := 64 << 10; size > 0; {
		if _, err := f.Write(make([]byte, size)); err != nil {
			size /= 2
		}
	}
	return func() {
		if err := os.Remove(name); err != nil {
			t.Error(err)
		}
	}
}

// fileSize is the size of the log on disk, in bytes.
func fileSize(t *testing.T, l *Log) int64 {
	t.Helper()
	st, err := os.Stat(logPath(l))
	if err != nil {
		t.Fatal(err)
	}
	return st.Size()
}

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func logDir(l *Log) string { return l.journal.file.dir.path }

// takeAway renames the log's directory, which makes appends fail until putBack is called.
func takeAway(t *testing.T, l *Log) { t.Helper(); must(t, os.Rename(logDir(l), logDir(l)+".away")) }
func putBack(t *testing.T, l *Log)  { t.Helper(); must(t, os.Rename(logDir(l)+".away", logDir(l))) }

func verified(t testing.TB, dir string, copies ...string) (recs []Parsed, r *Report) {
	t.Helper()
	r, err := Verify(dir, copies, func(_ []byte, rec Parsed) error {
		recs = append(recs, rec)
		return nil
	})
	must(t, err)
	return recs, r
}

// readDir reads the audit log in dir, and fails the test if the log is damaged or has gaps.
func readDir(t testing.TB, dir string, copies ...string) []Parsed {
	t.Helper()
	recs, r := verified(t, dir, copies...)
	must(t, r.Err())
	return recs
}

// withGaps reads a log in which records may be missing. It fails the test unless the log itself
// reports every gap.
func withGaps(t testing.TB, dir string, copies ...string) []Parsed {
	t.Helper()
	recs, r := verified(t, dir, copies...)
	must(t, r.Damage...)
	for _, gap := range r.Missing {
		if !gap.Recorded {
			t.Fatalf("no record names the gap %v", gap.Span)
		}
	}
	return recs
}

func mustRotate(t testing.TB, l *Log) uint64 {
	t.Helper()
	first, err := l.Rotate(ReasonCommand)
	must(t, err)
	return first
}

// archiveNow runs one archiver round.
func archiveNow(t testing.TB, l *Log) {
	l.archive.working.Lock()
	defer l.archive.working.Unlock()
	l.archive.round(t.Context(), false, true)
}

// full returns a record with text, list and map fields.
func full() Record {
	return Record{
		Type: TypeRequest, RequestID: "req-1", Operation: "transit/sign", Policies: []string{"default", "sign"}, Outcome: OutcomeOK,
		Claims: []Claim{{Name: "sub", Value: "user:1"}}, Hashes: []ItemHash{{Input: "a"}}, Fields: map[string]string{"a": "1"},
	}
}

// line encodes a record as the log does.
func line(seq uint64, at time.Time, r *Record) []byte {
	return jsonl.AppendBody(new(jsonl.Stamper).Append(jsonl.AppendSeq(nil, seq), at), r, "node-1")
}
