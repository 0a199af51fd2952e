package audit

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/signet-kms/signet/test/harness/poll"
)

// declareStall lets the watchdog's time pass.
func declareStall(l *Log) {
	for range stallTicks {
		l.journal.checkProgress()
	}
}

// blockAt locks mu, which stands in for a system call that hangs, until the returned function is called.
func blockAt(t *testing.T, mu *sync.Mutex) (release func()) {
	mu.Lock()
	release = sync.OnceFunc(mu.Unlock)
	t.Cleanup(release)
	return release
}

func wantStalled(t *testing.T, what string, err error) {
	t.Helper()
	if !errors.Is(err, ErrStalled) {
		t.Errorf("%s returned %v, want ErrStalled", what, err)
	}
}

func TestStallFailsAppendsUntilTheDiskResponds(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{})
	hang(l.journal)
	waiting := gather(t, l, 3)

	declareStall(l)
	for range 3 {
		wantStalled(t, "a waiting Append", <-waiting)
	}
	wantStalled(t, "Err", l.Err())
	wantStalled(t, "a new Append", l.Append(&Record{RequestID: "refused"}))
	l.AppendLate(&Record{Operation: "late"})

	unhang(l.journal)
	resumed(t, l, 4)
	records := readLog(t, logPath(l))
	if got := len(find(records, "late")); got != 1 {
		t.Errorf("the log has %d late records, want 1", got)
	}
	for _, r := range records {
		if r.RequestID == "gathered" {
			t.Errorf("seq %d is the record of a failed Append", r.Seq)
		}
	}
}

func TestSlowWritesDoNotAddUpToAStall(t *testing.T) {
	t.Parallel()
	j := &journal{file: &file{}}
	for write := range 3 {
		hang(j)
		for range stallTicks - 1 {
			if j.checkProgress() {
				t.Fatalf("write %d counts as stalled", write)
			}
		}
		unhang(j)
	}
}

func TestLongCopyIsNotAStall(t *testing.T) {
	t.Parallel()
	j := &journal{file: &file{}}
	hang(j)
	to, err := os.Create(filepath.Join(t.TempDir(), "copy"))
	must(t, err)

	const size = 2*copyStep + 1
	steps := 0
	copied, err := copyInSteps(to, bytes.NewReader(make([]byte, size)), func() {
		steps++
		for range stallTicks - 1 {
			if j.checkProgress() {
				t.Fatalf("step %d counts as stalled", steps)
			}
		}
		j.noteProgress()
	})
	must(t, err, to.Close())

	if copied != size {
		t.Errorf("copied %d bytes, want %d", copied, size)
	}
	if steps != 2 {
		t.Errorf("reported progress %d times, want 2", steps)
	}
}

func TestStalledWriteLeavesNoRecord(t *testing.T) {
	t.Parallel()
	for name, checksInTime := range map[string]int{"before the write": 0, "during the sync": 1} {
		t.Run(name, func(t *testing.T) {
			l := mustOpen(t, Options{})
			before := fileSize(t, l)
			hang(l.journal)
			defer unhang(l.journal)

			l.journal.mu.Lock()
			l.journal.addLine(l.pack(&Record{}).body(0), l.now())
			lines, _ := l.journal.takePending()
			l.journal.mu.Unlock()

			_, err := l.journal.file.commit(lines, true, func() error {
				if checksInTime == 0 {
					declareStall(l)
				}
				checksInTime--
				return l.journal.checkAwaited()
			})
			wantStalled(t, "commit", err)
			if after := fileSize(t, l); after != before {
				t.Errorf("the file has %d bytes, want %d", after, before)
			}
		})
	}
}

// The write hangs while it copies a moved file, which is too late for a rollback.
func TestStallNamesRecordsThatItCannotRollBack(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{})
	blockAt(t, &l.housekeeper.mu)
	release := blockAt(t, &l.journal.file.swap)
	must(t, l.archive.dir.Rename(fileName, "moved"))

	result := make(chan error, 1)
	go func() { result <- l.Append(&Record{}) }()
	poll.Eventually(t, "the next segment exists", func() bool { return l.archive.dir.has(fileName) })
	declareStall(l)
	wantStalled(t, "the Append whose write hangs", <-result)

	release()
	poll.Eventually(t, "the log recovers", func() bool {
		l.journal.recover()
		return l.Err() == nil
	})
	notice := find(readDir(t, logDir(l)), "audit/resumed")[0]
	if got := notice.Fields["unacknowledged"]; got != "2-2" {
		t.Errorf("the unacknowledged records are %q, want 2-2", got)
	}
}

func TestStalledRotationAcknowledgesCommittedRecords(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{RotateSize: 1})
	blockAt(t, &l.journal.file.swap)

	result := make(chan error, 1)
	go func() { result <- l.Append(&Record{}) }()
	poll.Eventually(t, "the record is committed", func() bool { return l.Committed() == 2 })
	declareStall(l)

	if err := <-result; err != nil {
		t.Errorf("Append: %v", err)
	}
	wantStalled(t, "Err", l.Err())
}

func TestLateRecordsStayBoundedDuringAStalledRecovery(t *testing.T) {
	t.Parallel()
	j := &journal{now: newClock().Now}
	j.bufferLate(make([][]byte, maxLate-1), j.now())
	queued := j.queueBacklog()

	if j.bufferLate(make([][]byte, 2), j.now()) {
		t.Error("the buffer accepted more than maxLate records")
	}
	j.bufferLate(make([][]byte, 1), j.now())

	j.dropBacklog(queued)
	if len(j.late) != 1 {
		t.Errorf("%d late records remain, want 1", len(j.late))
	}
	if j.lateLost != 2 {
		t.Errorf("%d lost records remain to be reported, want 2", j.lateLost)
	}
}
