package audit

import "time"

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
