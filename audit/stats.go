package audit

import (
	"sync/atomic"
	"time"
)

// Stats holds the audit log's metrics. Counters start from zero each time the log is opened.
type Stats struct {
	Records  uint64 // records written
	Groups   uint64 // group commits, each of which is one write to the file
	Syncs    uint64 // fdatasync calls
	Unsynced uint64 // records acknowledged but not yet synced; only with DurabilityOS

	Refused     uint64 // Append calls that failed
	LatePending int    // records that could not be written, and are held in memory until the log is writable again
	LateLost    int64  // records dropped during the current write failure, instead of being held in memory
	Suppressed  uint64 // unauthenticated requests counted in a summary instead of logged individually

	Size     int64     // bytes of all segments and indexes
	Free     int64     // bytes available on the file system
	Oldest   time.Time // time of the first record in the oldest segment
	Segments int       // rotated segments
	Damaged  int       // rotated segments that failed their last integrity check

	Rotations uint64
	Pruned    uint64 // segments pruned
	Missing   uint64 // records lost because another program moved or truncated the file
	Foreign   uint64 // files that another program put at the log's path
	Failures  uint64 // errors in rotation, compression or pruning, which do not fail requests
}

// events holds the Stats counters that are updated atomically, without the journal's lock.
type events struct{ rotations, pruned, missing, foreign, failures atomic.Uint64 }

// Stats returns the current metrics.
func (l *Log) Stats() Stats {
	j := l.journal
	j.mu.Lock()
	s := j.stats
	s.LatePending = len(j.late)
	s.LateLost = j.lateLost
	s.Size, s.Oldest = j.end.size, j.began
	j.mu.Unlock()
	l.archive.mu.Lock()
	closed := l.archive.totals
	l.archive.mu.Unlock()
	if !closed.oldest.IsZero() {
		s.Oldest = closed.oldest
	}
	s.Size, s.Free, s.Segments, s.Damaged = s.Size+closed.size, l.free.Load(), closed.segments, closed.damaged
	e := &j.file.events
	s.Rotations, s.Pruned, s.Missing, s.Foreign, s.Failures = e.rotations.Load(), e.pruned.Load(), e.missing.Load(), e.foreign.Load(), e.failures.Load()
	l.flood.mu.Lock()
	s.Suppressed = l.flood.suppressed
	l.flood.mu.Unlock()
	return s
}
