package audit

import (
	"errors"
	"io"
	"os"
	"time"
)

// stallTicks is the number of ticks after which one use of the file counts as stalled, which takes four to five
// seconds. An append waits for at most two writes, so it returns within the ten seconds that a request may take.
//
// The watchdog counts ticks instead of reading the clock, so that a process that was paused doesn't blame its disk.
const stallTicks = 5

// runWatchdog detects a hung disk until the log is closed. Unlike the housekeeper, it never touches the disk.
func (l *Log) runWatchdog() {
	tick := time.NewTicker(tickPeriod)
	defer tick.Stop()

	for {
		select {
		case <-l.closed:
			return
		case <-tick.C:
		}

		if l.journal.checkProgress() {
			l.logger.Error("audit log write is stalled", "path", l.journal.file.path)
		}
	}
}

// checkProgress counts one tick. If that makes the file's current use a stall, it fails the log, releases all
// appenders, and returns true. The goroutine that is blocked keeps the file, so recovery waits for it.
func (j *journal) checkProgress() bool {
	j.mu.Lock()
	defer j.mu.Unlock()

	if !j.writing || j.stalled() {
		return false
	}
	j.busyTicks++
	if !j.stalled() {
		return false
	}

	err := j.fail(ErrStalled)
	if g := j.current; g != nil {
		if g.first == 0 {
			j.finish(g, err)
		} else {
			// The records are committed, and only the rotation after them hangs.
			g.rotation.err = ErrStalled
			j.finish(g, nil)
		}
		j.current = nil
	}

	if j.pending != nil {
		j.finish(j.pending, err)
		j.pending = nil
		j.buf = nil
		j.n = 0
	}
	return true
}

// stalled reports whether the watchdog has given up on the file's current use. The caller must hold mu.
func (j *journal) stalled() bool { return j.busyTicks >= stallTicks }

// checkAwaited returns ErrStalled if the appenders of the current write have already been told that it failed.
func (j *journal) checkAwaited() error {
	j.mu.Lock()
	defer j.mu.Unlock()

	if j.stalled() {
		return ErrStalled
	}
	return nil
}

// noteProgress restarts the watchdog's count, unless it has already given up.
func (j *journal) noteProgress() {
	j.mu.Lock()
	defer j.mu.Unlock()

	if !j.stalled() {
		j.busyTicks = 0
	}
}

// copyStep is how many bytes copyInSteps writes between two syncs.
const copyStep = 8 << 20

// copyInSteps is like io.Copy, but syncs and calls progress after each step. On a healthy disk, copying a whole segment
// can take longer than the watchdog waits. The function progress may be nil.
func copyInSteps(to *os.File, from io.Reader, progress func()) (copied int64, err error) {
	for {
		n, err := io.CopyN(to, from, copyStep)
		copied += n
		if errors.Is(err, io.EOF) {
			return copied, nil
		}
		if err != nil {
			return copied, err
		}

		if err := to.Sync(); err != nil {
			return copied, err
		}
		if progress != nil {
			progress()
		}
	}
}
