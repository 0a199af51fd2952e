package audit

import (
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/signet-kms/signet/test/harness/poll"
)

// mustRefuse checks that appends fail for the given reason and that the error contains no path.
func mustRefuse(t *testing.T, l *Log, reason error) {
	t.Helper()
	r := Record{RequestID: "refused"}
	err := l.Append(&r)
	if !errors.Is(err, ErrUnavailable) || !errors.Is(err, reason) || r.Seq != 0 {
		t.Fatalf("Append: %v (seq %d), want %v", err, r.Seq, reason)
	}
	if err := l.Err(); !errors.Is(err, reason) || strings.Contains(err.Error(), "/") {
		t.Fatalf("Err: %v", err)
	}
}

// resumed waits for the log to recover, then checks that refused requests were counted but not
// written.
func resumed(t *testing.T, l *Log, refused int64) {
	t.Helper()
	poll.Eventually(t, "service resumes", func() bool { return l.Err() == nil })
	mustAppend(t, l, &Record{RequestID: "after"})
	recs := readLog(t, logPath(l))
	notices := find(recs, "audit/resumed")
	if len(notices) != 1 || notices[0].Count != refused || notices[0].Fields["since"] == "" || notices[0].Fields["reason"] == "" {
		t.Errorf("notices %+v, want one of %d", notices, refused)
	}
	for _, r := range recs {
		if r.RequestID == "refused" {
			t.Errorf("a refused record is in the log: seq %d", r.Seq)
		}
	}
	if last := recs[len(recs)-1]; last.RequestID != "after" {
		t.Errorf("the last record is %+v", last)
	}
}

// While its directory is moved away, even an idle log reports itself unavailable. The log recovers
// when the directory is moved back, and never writes to a new directory at the original path.
func TestLogDirectoryMovedAway(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for _, d := range []Durability{DurabilityOS, DurabilitySync} {
			l := mustOpen(t, Options{Durability: d})
			takeAway(t, l)
			if d == DurabilitySync {
				poll.Eventually(t, "Err says that it is gone", func() bool { return errors.Is(l.Err(), errDirectory) })
			}
			mustRefuse(t, l, errDirectory)
			must(t, os.Mkdir(logDir(l), 0o700))
			l.journal.recover()
			mustRefuse(t, l, errDirectory)
			must(t, os.Remove(logDir(l)))
			putBack(t, l)
			resumed(t, l, 2)
		}
	})
}

// A running log does not recreate its deleted directory. A restart opens a new log.
func TestTheDirectoryIsDeleted(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{})
	must(t, os.RemoveAll(logDir(l)))
	mustRefuse(t, l, errDirectory)
	if err := l.Close(); !errors.Is(err, errDirectory) {
		t.Errorf("Close: %v", err)
	}
	mustAppend(t, mustOpen(t, Options{Dir: logDir(l)}), &Record{})
}

// If another program truncates or extends the file, the log stays unavailable until it is reopened.
// Reopening checks the file.
func TestLogFileResizedExternally(t *testing.T) {
	t.Parallel()
	extend := func(p, s string) error {
		f, err := os.OpenFile(p, os.O_APPEND|os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		_, err = f.WriteString(s)
		return errors.Join(err, f.Close())
	}
	for name, c := range map[string]struct {
		edit    func(p string, size int64) error
		restart error
	}{
		"cut in a record": {func(p string, size int64) error { return os.Truncate(p, size-3) }, ErrCorrupt},
		"byte appended":   {func(p string, size int64) error { return extend(p, "\n") }, ErrCorrupt},
		"line appended":   {func(p string, size int64) error { return extend(p, "x\n") }, ErrCorrupt},
		"zeros appended":  {func(p string, size int64) error { return os.Truncate(p, size+100) }, ErrCorrupt},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			l := mustOpen(t, Options{Dir: dir})
			mustAppend(t, l, &Record{RequestID: "before"})
			st, err := os.Stat(logPath(l))
			if err != nil {
				t.Fatal(err)
			}
			if err := c.edit(logPath(l), st.Size()); err != nil {
				t.Fatal(err)
			}
			mustRefuse(t, l, errSize)
			l.journal.recover()
			mustRefuse(t, l, errSize)
			if err := l.Close(); !errors.Is(err, errSize) {
				t.Errorf("Close: %v", err)
			}
			if _, err := Open(Options{Dir: dir}); !errors.Is(err, c.restart) {
				t.Errorf("restart: %v, want %v", err, c.restart)
			}
		})
	}
}
