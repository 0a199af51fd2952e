package raftstore

import "github.com/hashicorp/raft"

// cachedLog keeps the newest log entries in memory. Unlike a bare raft.LogCache, which flattens
// write errors to text, it returns the original error.
type cachedLog struct {
	*raft.LogCache
	store *Store
}

// GetLog implements raft.LogStore. Entries before a gap are reported as compacted. Raft keeps them
// when it installs a snapshot, even if uncommitted, and as leader would send them as committed.
func (c cachedLog) GetLog(index uint64, l *raft.Log) error {
	if index < c.store.logStore.runStart.Load() {
		return raft.ErrLogNotFound
	}
	return c.LogCache.GetLog(index, l)
}

// StoreLog implements raft.LogStore.
func (c cachedLog) StoreLog(l *raft.Log) error { return c.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore. It caches copies because on the leader each entry is a field
// of raft's future. A pointer to it would keep the state machine's result alive, and with it a
// whole plaintext state, even after the node is sealed.
func (c cachedLog) StoreLogs(logs []*raft.Log) error {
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
