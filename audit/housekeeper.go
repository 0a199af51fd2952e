package audit

import (
	"sync"
	"time"
)

// Intervals of the housekeeper's tasks.
const (
	tickPeriod  = time.Second            // check the file and free space, write summaries
	probePeriod = 250 * time.Millisecond // try to recover, only while failing
	flushPeriod = 5 * time.Second        // sync the file with DurabilityOS
)

// housekeeper is the state of the goroutine that does background work on the active segment.
type housekeeper struct {
	quit, done chan struct{}
	once       sync.Once

	mu      sync.Mutex // one tick at a time
	counted time.Time  // last summary of public reads
	flushed time.Time  // last flush

	lastLogged error // the failure last logged; owned by the goroutine
}

func (k *housekeeper) init(now time.Time) {
	k.quit, k.done = make(chan struct{}), make(chan struct{})
	k.counted, k.flushed = now, now
}

// stop makes the goroutine finish its work and exit. It reports whether this was the first call.
func (k *housekeeper) stop() (first bool) {
	k.once.Do(func() {
		first = true
		close(k.quit)
		<-k.done
	})
	return first
}

func (l *Log) runHousekeeper() {
	defer close(l.housekeeper.done)
	tick := time.NewTicker(tickPeriod)
	defer tick.Stop()
	var probe <-chan time.Time // set while failing
	for {
		select {
		case <-l.housekeeper.quit:
			l.journal.recover()
			l.drain()
			l.summarize(l.now(), true)
			l.recordCounts()
			l.report()
			return
		case <-l.journal.wake:
			l.drain()
		case <-tick.C:
			l.tick(l.now())
		case <-probe:
			probe = nil
			l.journal.recover()
		}
		if !l.report() {
			probe = nil
		} else if probe == nil {
			probe = time.After(probePeriod)
		}
	}
}

// tick runs the periodic tasks that are due.
func (l *Log) tick(now time.Time) {
	l.housekeeper.mu.Lock()
	defer l.housekeeper.mu.Unlock()
	l.measure()
	l.journal.inspect()
	l.summarize(now, false)
	if now.Sub(l.housekeeper.counted) >= countPeriod {
		l.housekeeper.counted = now
		l.recordCounts()
	}
	if now.Sub(l.housekeeper.flushed) >= flushPeriod {
		l.housekeeper.flushed = now
		l.journal.flush()
	}
}

// measure updates the free space. If it cannot be measured, it is not considered low.
func (l *Log) measure() {
	free, err := l.journal.file.dir.free()
	if err == nil {
		l.free.Store(free)
	}
	l.flood.mu.Lock()
	l.flood.low = err == nil && free < lowSpace
	l.flood.mu.Unlock()
}

// report logs the start and end of a failure. It returns true during a recoverable failure.
func (l *Log) report() bool {
	j := l.journal
	j.mu.Lock()
	err, dead := j.err, j.dead
	j.mu.Unlock()
	lastLogged := l.housekeeper.lastLogged
	l.housekeeper.lastLogged = err
	switch {
	case err == nil && lastLogged != nil:
		l.logger.Info("the audit log works again", "path", j.file.path)
	case err != nil && (lastLogged == nil || lastLogged.Error() != err.Error()):
		l.logger.Error("the audit log fails; operations are refused", "path", j.file.path, "error", err)
	}
	return err != nil && !dead
}
