package raftstore

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// The size of an append is limited in bytes, separately for each follower. A follower has one append in flight, so raft's
// own limit of 64 entries would be too low for a distant follower, and too high for large entries on a slow link.
const (
	minAppendBytes = 32 << 10 // the limit at first and after a failure; an append always carries at least one entry
	maxAppendBytes = 4 << 20
	entryOverhead  = 64 // approximate bytes that an entry needs in addition to its data

	// The limit doubles after a full append that took less than fastAppend, and halves after any append that took more
	// than twice as long.
	fastAppend = time.Second

	// maxHeldLogs is the number of entries beyond Options.TrailingLogs that a leader keeps for a follower that lags.
	maxHeldLogs = 16384
)

// appendSizer tracks how much the leader sends to each follower. It forgets a follower when an append to it fails.
type appendSizer struct {
	mu        sync.Mutex
	followers map[raft.ServerID]appendProgress
}

type appendProgress struct {
	limit int    // bytes in the next append
	has   uint64 // last log index that the follower accepted
}

func (z *appendSizer) limit(id raft.ServerID) int {
	z.mu.Lock()
	defer z.mu.Unlock()
	return max(minAppendBytes, z.followers[id].limit)
}

// accepted records that a follower took the log up to index. full means that the limit held entries back.
func (z *appendSizer) accepted(id raft.ServerID, index uint64, full bool, took time.Duration) {
	z.mu.Lock()
	defer z.mu.Unlock()
	limit := max(minAppendBytes, z.followers[id].limit)
	switch {
	case took > 2*fastAppend:
		limit /= 2
	case full && took < fastAppend:
		limit = min(2*limit, maxAppendBytes)
	}
	if z.followers == nil {
		z.followers = map[raft.ServerID]appendProgress{}
	}
	z.followers[id] = appendProgress{limit, index}
}

func (z *appendSizer) failed(id raft.ServerID) {
	z.mu.Lock()
	defer z.mu.Unlock()
	delete(z.followers, id)
}

// compactable returns the last index that may be deleted when raft wants to delete the log up to index. The leader keeps
// what a responsive follower still needs, including the follower's last entry, whose term the next append names.
func (z *appendSizer) compactable(index uint64) uint64 {
	z.mu.Lock()
	defer z.mu.Unlock()
	last := index
	for _, f := range z.followers {
		if f.has > 0 && f.has+maxHeldLogs > index {
			last = min(last, f.has-1)
		}
	}
	return last
}

// resize shortens or extends the entries of an append to the follower's limit, and reports whether the limit held entries
// back. It changes raft's own request, from which raft 1.7.3 computes the follower's progress after the response.
func (t *transport) resize(r *node, id raft.ServerID, a *raft.AppendEntriesRequest) (full bool) {
	if len(a.Entries) == 0 {
		return false
	}
	last := r.raft.LastIndex()
	if last > a.Entries[len(a.Entries)-1].Index && !t.replicatesTo(id, a.Term) {
		last = 0 // a removed follower gets nothing beyond its removal
	}
	room := t.store.appends.limit(id)
	for i := 0; ; i++ {
		if i == len(a.Entries) {
			next, entry := a.Entries[i-1].Index+1, new(raft.Log)
			if next > last || r.logs.GetLog(next, entry) != nil {
				return false
			}
			a.Entries = append(a.Entries, entry)
		}
		if room -= len(a.Entries[i].Data) + entryOverhead; room < 0 && i > 0 {
			a.Entries = a.Entries[:i]
			return true
		}
	}
}
