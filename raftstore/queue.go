package raftstore

import (
	"runtime"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// queue batches entries before they go to raft, so that many entries share one disk sync. On its
// own, raft starts writing as soon as an entry arrives, so it would sync the first one or two
// entries of a burst separately.
//
// Before it sends a batch, the queue yields the processor so that other goroutines can add entries.
// It also holds back each batch until the previous batch is applied. This adds no latency, because
// raft has only one append in flight per follower anyway.
type queue struct {
	mu      sync.Mutex // guards entries and running
	entries []queued   // entries not yet passed to raft, oldest first
	running bool       // whether a goroutine is executing queue.run

	// order is held while a batch is passed to raft, so that batches cannot overtake each other.
	order sync.Mutex
}

type queued struct {
	proposal *Proposal
	raft     *raft.Raft
	data     []byte
}

// gatherYields is how many times queue.run yields the processor to let more entries join a batch.
const gatherYields = 2

// maxQueued is the queue length at which add blocks until raft accepts the entries.
const maxQueued = 64

// add appends an entry to the queue.
func (q *queue) add(e queued) {
	q.mu.Lock()
	q.entries = append(q.entries, e)
	full := len(q.entries) >= maxQueued
	if !q.running && !full {
		q.running = true
		go q.run()
	}
	q.mu.Unlock()
	if full {
		q.flush()
	}
}

func (q *queue) run() {
	for {
		for range gatherYields {
			runtime.Gosched()
		}
		if last := q.flush(); last != nil {
			select {
			case <-last.done:
			case <-last.store.failed:
			case <-last.store.stopped:
			}
		}
		q.mu.Lock()
		if len(q.entries) == 0 {
			q.running = false
			q.mu.Unlock()
			return
		}
		q.mu.Unlock()
	}
}

// flush hands all queued entries to raft, so that anything submitted afterwards is ordered after them. It returns the
// last proposal handed over, or nil if there was none. enqueueTimeout limits the whole batch rather than each entry,
// because the caller may hold a contended lock. Entries that raft does not accept in time fail with ErrNotProposed.
func (q *queue) flush() (last *Proposal) {
	q.order.Lock()
	defer q.order.Unlock()
	q.mu.Lock()
	entries := q.entries
	q.entries = nil
	q.mu.Unlock()
	began := time.Now()
	for _, e := range entries {
		store := e.proposal.store
		left := store.enqueueTimeout - time.Since(began)
		if left <= 0 {
			e.proposal.finish(nil, notProposed(raft.ErrEnqueueTimeout))
			store.proposals.Done()
			continue
		}
		future := e.raft.Apply(e.data, left)
		go func() { // wait for each future separately, because some never resolve if raft stops
			defer store.proposals.Done()
			e.proposal.finish(outcome(future))
		}()
		last = e.proposal
	}
	return last
}
