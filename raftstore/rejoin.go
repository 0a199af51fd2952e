package raftstore

import (
	"time"

	"github.com/hashicorp/raft"
)

// Raft knows nodes only by id. A node that took over an id therefore finds its predecessor's vote in the
// old configurations of the log that it receives, and may even be their only voter. If it lost the leader
// then, it would elect itself on a stale log. So it starts no election until it has the predecessor's
// removal. Raft has no switch for that, only the timeout.
const noElection = 10 * 365 * 24 * time.Hour

// missingRejoinIndex returns this node's Member.RejoinIndex if its log ends before that, and otherwise 0.
func (s *Store) missingRejoinIndex() (uint64, error) {
	self := s.MemberList().Member(s.identity.NodeID)
	last, err := s.logStore.LastIndex()
	if err != nil || self == nil || max(last, s.snapshots.last.Load()) >= self.RejoinIndex {
		return 0, err
	}
	return self.RejoinIndex, nil
}

// allowElectionsAt gives raft its real timeouts once the log has reached index.
func (s *Store) allowElectionsAt(r *raft.Raft, index uint64, timeout time.Duration) {
	for r.LastIndex() < index {
		select {
		case <-time.After(20 * time.Millisecond):
		case <-s.stopped:
			return
		}
	}
	s.pacer.mu.Lock()
	defer s.pacer.mu.Unlock()
	next := r.ReloadableConfig()
	next.HeartbeatTimeout, next.ElectionTimeout = timeout, timeout
	if err := r.ReloadConfig(next); err != nil {
		s.log.Error("this node can't become the leader until it is restarted", "error", err)
	}
}
