package audit

import (
	"sync"
	"time"
)

// Intervals of the housekeeper's tasks.
const (
	tickPeriod  = time.Second            // how often to check the file and free space, and write summaries
	probePeriod = 250 * time.Millisecond // how often to attempt recovery while the log is failing
	flushPeriod = 5 * time.Second        // how often to sync the file if the durability is DurabilityOS
)

// housekeeper is the state of the goroutine that does background work on the active segment.
type housekeeper struct {
	quit, done chan struct{}
	once       sync.Once

	mu      sync.Mutex // serializes calls of Log.tick and Log.drain
	counted time.Time  // when the request counts collected by Log.Count were last written to the log
	flushed time.Time  // when the file was last flushed

	lastLogged error // the failure that Log.report saw last, kept to avoid logging it again; only the housekeeper goroutine uses it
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
	var probe <-chan time.Time // timer for the next recovery attempt; nil while the log works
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

// measure records the free disk space and whether it is low. If measuring fails, space is assumed
// to be sufficient.
func (l *Log) measure() {
	free, err := l.journal.file.dir.free()
	if err == nil {
		l.free.Store(free)
	}
	l.flood.mu.Lock()
	l.flood.low = err == nil && free < lowSpace
	l.flood.mu.Unlock()
}

// report writes to the server log when the audit log starts or stops failing. It returns true while
// the audit log is failing but may still recover.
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
		l.logger.Error("the audit log is unwritable; rejecting requests", "path", j.file.path, "error", err)
	}
	return err != nil && !dead
}
