package raftstore

import "github.com/hashicorp/raft"

// cachedLog keeps the newest log entries in memory. Unlike a bare raft.LogCache, which flattens
// write errors to text, it returns the original error.
type cachedLog struct {
	*raft.LogCache
	store *Store
}

// GetLog implements raft.LogStore. Installing a snapshot can leave a gap in the log, and the
// entries before the gap may never have been committed. GetLog reports them as not found, so that
// raft cannot replicate them as committed if this node becomes the leader.
func (c cachedLog) GetLog(index uint64, l *raft.Log) error {
	if index < c.store.logStore.runStart.Load() {
		return raft.ErrLogNotFound
	}
	return c.LogCache.GetLog(index, l)
}

// StoreLog implements raft.LogStore.
func (c cachedLog) StoreLog(l *raft.Log) error { return c.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore. It caches copies of the entries. On the leader, each original
// is a field of raft's future, which also holds the state machine's result. Caching the original
// would keep that result and its whole plaintext state in memory, even after the node is sealed.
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
