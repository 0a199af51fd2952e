package raftstore

import (
	"sync"
	"time"
)

// The log is slow once every write has taken at least slowWrite for a period of slowFor. A write is
// two syncs, about 3 ms on a healthy disk. A disk that is merely busy still has some fast writes.
const (
	slowWrite = 500 * time.Millisecond
	slowFor   = 3 * time.Second
)

// writeLatency detects a slow disk from the duration of consecutive log writes.
type writeLatency struct {
	mu      sync.Mutex // guards all fields
	started time.Time  // start of the current write; zero if idle
	since   time.Time  // start of the current run of slow writes; zero after a fast write
	last    time.Time  // end of the last write
}

func (p *writeLatency) begin(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.started = now
}

func (p *writeLatency) end(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case now.Sub(p.started) < slowWrite:
		p.since = time.Time{}
	case p.since.IsZero() || p.started.Sub(p.last) > slowFor: // an idle period starts a new run
		p.since = p.started
	}
	p.started, p.last = time.Time{}, now
}

func (p *writeLatency) slow(now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.started.IsZero() && now.Sub(p.started) >= slowFor {
		return true
	}
	return !p.since.IsZero() && now.Sub(p.since) >= slowFor && now.Sub(p.last) < slowFor
}

// Slow reports whether log writes have been slow for several seconds. It resets a few seconds after
// the last write.
func (s *Store) Slow() bool { return s.logStore.latency.slow(time.Now()) }
