package audit

import (
	"sync/atomic"
	"time"
)

// Stats holds the log's metrics. Counters start at Open.
type Stats struct {
	Records  uint64        // records written
	Groups   uint64        // writes to the file
	Syncs    uint64        // fdatasync calls
	LastSync time.Duration // duration of the last write and its fdatasync
	Unsynced uint64        // records acknowledged but not yet synced (DurabilityOS)

	Refused     uint64 // Append calls that failed
	LatePending int    // late records buffered until recovery
	LateLost    int64  // late records dropped during the current failure
	Suppressed  uint64 // unauthenticated requests that were only counted

	Size     int64     // bytes of all segments and indexes
	Free     int64     // bytes available on the file system
	Oldest   time.Time // time of the first record in the oldest segment
	Segments int       // rotated segments
	Damaged  int       // rotated segments that failed their last check

	Rotations uint64
	Pruned    uint64 // segments pruned
	Missing   uint64 // records that another program moved or truncated away
	Foreign   uint64 // files that another program put at the log's path
	Failures  uint64 // rotation, compression and pruning errors; these fail no request
}

// events are the counters of Stats that are kept outside the journal's lock.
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
