package raftstore

import (
	"sync"
	"time"
)

// A log write is slow if it takes at least slowWrite; a healthy disk needs about 3 ms. The disk
// counts as slow once all writes have been slow for the duration slowFor. A disk that is merely
// busy does not count, because some of its writes are still fast.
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
	case p.since.IsZero() || p.started.Sub(p.last) > slowFor: // this is the first slow write after a fast write or an idle period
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

// Slow reports whether raft log writes have been slow for several seconds. It returns false again
// after a fast write, or a few seconds without writes.
func (s *Store) Slow() bool { return s.logStore.latency.slow(time.Now()) }
