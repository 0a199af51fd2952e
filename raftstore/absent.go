package raftstore

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// absentFollowers lets replication resume as soon as a follower is back.
//
// Raft 1.7.3 doubles its pause after each failed append or snapshot, up to 10.24 s, and nothing ends
// that pause early. A follower that restarted would have heartbeats and a lease, but no entries. So the
// transport holds a failure back until the follower answers a heartbeat, and raft counts one failure
// for a whole outage.
type absentFollowers struct {
	mu       sync.Mutex
	answers  map[raft.ServerID]uint64 // follower → number of heartbeats that it has answered
	transfer time.Time                // when this node last began a leadership transfer
}

const (
	absentPoll = 20 * time.Millisecond
	// transferGrace is how long no failure is held back after a leadership transfer began. A transfer
	// blocks writes while it waits for its target's replication goroutine, even past its own timeout.
	transferGrace = time.Minute
)

func (a *absentFollowers) answered(id raft.ServerID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.answers == nil {
		a.answers = map[raft.ServerID]uint64{}
	}
	a.answers[id]++
}

func (a *absentFollowers) beginTransfer() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.transfer = time.Now()
}

func (a *absentFollowers) state(id raft.ServerID) (answers uint64, transferring bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.answers[id], time.Since(a.transfer) < transferGrace
}

// awaitReturn blocks until a follower answers a heartbeat, or this node no longer replicates to it in term.
func (t *transport) awaitReturn(id raft.ServerID, term uint64) {
	before, _ := t.absent.state(id)
	for {
		answers, transferring := t.absent.state(id)
		if answers != before || transferring || !t.replicatesTo(id, term) {
			return
		}
		time.Sleep(absentPoll)
	}
}

func (t *transport) replicatesTo(id raft.ServerID, term uint64) bool {
	r := t.store.node.Load()
	return r != nil && r.raft.State() == raft.Leader && r.raft.CurrentTerm() == term &&
		slices.ContainsFunc(r.raft.GetConfiguration().Configuration().Servers, func(s raft.Server) bool {
			return s.ID == id
		})
}
