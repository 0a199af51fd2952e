package audit

import (
	"sync/atomic"
	"time"
)

// Stats are figures since Open, for metrics.
type Stats struct {
	Records  uint64        // written
	Groups   uint64        // writes to the file
	Syncs    uint64        // waits for the disk
	LastSync time.Duration // of the last write with its fdatasync
	Unsynced uint64        // records acknowledged before the disk has them (durability os)

	Refused     uint64 // Append calls that failed
	LatePending int    // records kept for recovery
	LateLost    int64  // records beyond what is kept, since the failure began
	Suppressed  uint64 // unauthenticated requests counted and not recorded singly

	Size     int64     // bytes of all segments and indexes
	Free     int64     // bytes that the file system has left
	Oldest   time.Time // of the first record of the oldest segment
	Segments int       // closed ones
	Damaged  int       // closed segments that did not pass their last check

	Rotations uint64
	Pruned    uint64 // segments
	Missing   uint64 // records that others moved or cut out of the segments
	Foreign   uint64 // files of others found in the place of the log
	Failures  uint64 // of rotating, compressing and pruning, which refuse no request
}

// events are the counters of Stats that are kept outside the journal's lock.
type events struct{ rotations, pruned, missing, foreign, failures atomic.Uint64 }

// Stats returns the figures of this moment.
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
