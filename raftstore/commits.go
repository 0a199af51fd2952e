package raftstore

import (
	"sync"

	"github.com/hashicorp/raft"
)

// commitNotifier tells followers about new commits immediately. Without it, a follower learns of a
// commit only after raft's CommitTimeout, or after syncing the next append to disk. That delay
// would slow revocations, which wait until all followers have applied the commit.
//
// A notification is an ordinary empty AppendEntries request. It names an entry that the follower
// has, and carries a term in which this node was the leader. It is therefore safe even if it is
// delayed, duplicated or lost, or if the sender has been deposed.
type commitNotifier struct {
	send    func(raft.ServerID, raft.ServerAddress, *raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error
	senders *sync.WaitGroup // tracks the goroutines that send notifications

	mu        sync.Mutex // guards the fields below; never held while sending
	closed    bool       // true once close was called; no new sends may start
	term      uint64     // latest term in which this node was the leader, as seen in its AppendEntries requests
	newest    *raft.Log  // newest committed entry, or nil
	followers map[raft.ServerID]*followerProgress
}

// followerProgress is the leader's view of one follower during one term.
type followerProgress struct {
	address     raft.ServerAddress
	template    raft.AppendEntriesRequest // base request for notifications, holding the leader's identity and term
	matchIndex  uint64                    // highest index at which the follower's log is known to match the leader's
	commitIndex uint64                    // commit index known to the follower
	sending     bool
}

// appended records that a follower accepted an append or heartbeat from this node.
func (c *commitNotifier) appended(id raft.ServerID, address raft.ServerAddress, a *raft.AppendEntriesRequest) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if a.Term < c.term {
		return
	}
	if a.Term > c.term {
		c.term, c.followers = a.Term, map[raft.ServerID]*followerProgress{}
	}
	f := c.followers[id]
	if f == nil {
		f = &followerProgress{}
		c.followers[id] = f
	}
	f.address, f.template = address, raft.AppendEntriesRequest{RPCHeader: a.RPCHeader, Term: a.Term}
	has := a.PrevLogEntry
	if n := len(a.Entries); n > 0 {
		has = a.Entries[n-1].Index
	}
	f.matchIndex = max(f.matchIndex, has)
	f.commitIndex = max(f.commitIndex, min(a.LeaderCommitIndex, has))
	c.notify(id, f)
}

// committed records that l is committed.
func (c *commitNotifier) committed(l *raft.Log) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.newest != nil && l.Index <= c.newest.Index {
		return
	}
	c.newest = &raft.Log{Index: l.Index, Term: l.Term}
	for id, f := range c.followers {
		c.notify(id, f)
	}
}

// due reports whether the follower has the newest committed entry but does not know that it is
// committed. mu must be held.
func (c *commitNotifier) due(id raft.ServerID, f *followerProgress) bool {
	return c.newest != nil && c.followers[id] == f && f.commitIndex < c.newest.Index && c.newest.Index <= f.matchIndex
}

// notify starts a goroutine that sends notifications to the follower, if a notification is due and
// no such goroutine is running. mu must be held.
func (c *commitNotifier) notify(id raft.ServerID, f *followerProgress) {
	if f.sending || c.closed || !c.due(id, f) {
		return
	}
	f.sending = true
	c.senders.Go(func() {
		for c.sendTo(id, f) {
		}
	})
}

// sendTo sends one notification, if one is due, and reports whether to call sendTo again.
func (c *commitNotifier) sendTo(id raft.ServerID, f *followerProgress) bool {
	c.mu.Lock()
	if c.closed || !c.due(id, f) {
		f.sending = false
		c.mu.Unlock()
		return false
	}
	request, address := f.template, f.address
	request.PrevLogEntry, request.PrevLogTerm, request.LeaderCommitIndex = c.newest.Index, c.newest.Term, c.newest.Index
	c.mu.Unlock()
	var answer raft.AppendEntriesResponse
	err := c.send(id, address, &request, &answer)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil || !answer.Success { // the send failed; raft's next append will carry the commit index anyway
		f.sending = false
		return false
	}
	f.commitIndex = max(f.commitIndex, request.LeaderCommitIndex)
	return true
}

// close prevents further sends.
func (c *commitNotifier) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
}
