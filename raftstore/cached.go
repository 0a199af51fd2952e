package raftstore

import "github.com/hashicorp/raft"

// cached is the log with its newest entries in memory. raft's cache makes a text of
// the error of a write; here it stays what it was.
type cached struct {
	*raft.LogCache
	store *Store
}

// GetLog implements raft.LogStore. Entries before a gap count as compacted. raft keeps them when
// it installs a snapshot, committed or not, and as a leader would send them as committed.
func (c cached) GetLog(index uint64, l *raft.Log) error {
	if index < c.store.records.runStart.Load() {
		return raft.ErrLogNotFound
	}
	return c.LogCache.GetLog(index, l)
}

// followsSnapshot reports whether the previous entry of an append is the last one of the snapshot,
// by index and term, and the log begins right after it. Raft 1.7.3 misses that entry in the log and
// refuses the append, however often the leader sends the snapshot again.
func (s *Store) followsSnapshot(a *raft.AppendEntriesRequest) bool {
	if a.PrevLogEntry == 0 || a.PrevLogEntry+1 != s.records.runStart.Load() {
		return false
	}
	metas, err := s.snapshots.List()
	return err == nil && len(metas) > 0 && metas[0].Index == a.PrevLogEntry && metas[0].Term == a.PrevLogTerm
}

// StoreLog implements raft.LogStore.
func (c cached) StoreLog(l *raft.Log) error { return c.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore. The cache gets copies: a leader's entry is a field of
// raft's future, so a pointer to it would keep the machine's result alive, and with that a
// whole state in clear, on a sealed node too.
func (c cached) StoreLogs(logs []*raft.Log) error {
	copies := make([]*raft.Log, len(logs))
	for i, l := range logs {
		entry := *l
		copies[i] = &entry
	}
	err := c.LogCache.StoreLogs(copies)
	if err == nil {
		return nil
	}
	if cause := c.store.Err(); cause != nil {
		return cause
	}
	return err
}
