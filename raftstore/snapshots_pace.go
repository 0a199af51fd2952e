package raftstore

// The cost of a snapshot grows with the state. For a large state, one snapshot per 8,192 entries
// costs more than processing those entries. So the next snapshot waits until the log is about as
// large as the last one. The number of entries is capped so that replay after a crash takes about a
// second.
const (
	typicalEntrySize = 1024    // bytes, including page overhead
	maxEntries       = 1 << 16 // between two snapshots
)

// snapshotThreshold returns the number of entries after which the next snapshot is due. size is the
// size of the last snapshot and logged the bytes appended since. The result is least if the state
// is small or the log has outgrown it.
func snapshotThreshold(least uint64, size, logged int64) uint64 {
	if logged > size {
		return least
	}
	return max(least, min(maxEntries, uint64(max(size, 0))/typicalEntrySize))
}

// update recomputes raft's snapshot threshold.
func (s *Store) paceSnapshots() {
	r := s.raft.Load()
	if r == nil { // Store.start calls update once raft is running
		return
	}
	s.pacing.Lock()
	defer s.pacing.Unlock()
	next := r.ReloadableConfig()
	threshold := snapshotThreshold(s.opts.SnapshotThreshold, s.snapshots.size.Load(), s.logged.Load())
	if next.SnapshotThreshold == threshold {
		return
	}
	next.SnapshotThreshold = threshold
	if err := r.ReloadConfig(next); err != nil {
		s.log.Warn("snapshots are taken as often as before", "error", err)
	}
}

// tookSnapshot is called after each snapshot.
func (s *Store) tookSnapshot() {
	s.logged.Store(0)
	s.paceSnapshots()
}

// appended is called with the size of each batch written to the log.
func (s *Store) appended(bytes int64) {
	size := s.snapshots.size.Load()
	if now := s.logged.Add(bytes); now > size && now-bytes <= size {
		s.paceSnapshots()
	}
}
