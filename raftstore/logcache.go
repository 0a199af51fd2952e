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

// DeleteRange implements raft.LogStore. A leader deletes only to compact its log, and then keeps the entries that a
// lagging follower is about to need. Otherwise a distant follower would have to install every snapshot.
func (c cachedLog) DeleteRange(first, last uint64) error {
	if r := c.store.node.Load(); r != nil && r.raft.State() == raft.Leader {
		if last = c.store.appends.compactable(last); last < first {
			return nil
		}
	}
	return c.LogCache.DeleteRange(first, last)
}

// StoreLog implements raft.LogStore.
func (c cachedLog) StoreLog(l *raft.Log) error { return c.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore. It caches copies of the entries so that the cache does not keep plaintext state in
// memory after the node is sealed. On the leader, each original entry is part of a raft future, whose result holds the whole
// state.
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
