package raftstore

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// leadership holds raft's latest notification of whether this node is the leader.
type leadership struct {
	mu      sync.Mutex
	leading bool
	term    uint64        // term at the time of the notification
	since   time.Time     // when leadership was gained; zero if not the leader
	changed chan struct{} // closed and replaced whenever leadership is gained or lost

	leaderless atomic.Pointer[time.Time] // when this node first found no leader; nil while it knows a leader

	// deposed is a term in which this node was the leader, and which a voter has left. Raft itself can't notice that
	// while its main loop waits for the disk.
	deposed atomic.Uint64
}

func (l *leadership) set(leading bool, term uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.leading, l.term, l.since = leading, term, time.Time{}
	if leading {
		l.since = time.Now()
	}
	close(l.changed)
	l.changed = make(chan struct{})
}

func (l *leadership) get() (leading bool, term uint64, since time.Time, changed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.leading, l.term, l.since, l.changed
}

// watchLeadership records raft's leadership notifications until the store stops. Raft blocks on each, so none is lost.
//
// Notifications carry no term, so this reads raft's current term, which may already be a later one. That is safe because
// leaderState also asks raft whether this node is still the leader.
func (s *Store) watchLeadership(r *raft.Raft, notices <-chan bool) {
	for {
		select {
		case leading := <-notices:
			s.leader.set(leading, r.CurrentTerm())
		case <-s.stopped:
			return
		}
	}
}

// leaderState reports whether this node is the leader, in which term and since when. The last
// notification may be slightly out of date, so it is checked against raft's current state.
// Comparing the terms detects leadership that was lost and regained.
func (s *Store) leaderState() (term uint64, since time.Time, leads bool, changed <-chan struct{}) {
	leading, term, since, changed := s.leader.get()
	r := s.node.Load()
	if !leading || r == nil || r.raft.State() != raft.Leader || r.raft.CurrentTerm() != term || s.Err() != nil {
		return 0, time.Time{}, false, changed
	}
	if s.leader.deposed.Load() == term {
		return 0, time.Time{}, false, changed
	}
	return term, since, true, changed
}

// Leading reports whether this node believes it is the leader; another may have been elected since.
// Use Barrier to make sure that the state machine has caught up.
func (s *Store) Leading() bool {
	_, _, leads, _ := s.leaderState()
	return leads
}

// LeadingTerm is like Leading but also returns the term. A node is elected at most once per term,
// so if two calls return the same term, no other node was the leader in between.
func (s *Store) LeadingTerm() (term uint64, leads bool) {
	term, _, leads, _ = s.leaderState()
	return term, leads
}

// LeaderSince returns when this node became the leader, or the zero time if it is not the leader.
// Calling time.Since on the result does not count time during which the host was suspended.
func (s *Store) LeaderSince() time.Time {
	_, since, _, _ := s.leaderState()
	return since
}

// Leader returns the id and address of the leader known to this node, or empty strings.
func (s *Store) Leader() (id, address string) {
	r := s.node.Load()
	if r == nil {
		return "", ""
	}
	a, i := r.raft.LeaderWithID()
	if string(i) == s.identity.NodeID && s.leader.deposed.Load() == r.raft.CurrentTerm() {
		a, i = "", ""
	}
	if i != "" {
		s.leader.leaderless.Store(nil)
	} else if s.leader.leaderless.Load() == nil {
		now := time.Now()
		s.leader.leaderless.CompareAndSwap(nil, &now)
	}
	return string(i), string(a)
}

// Leaderless returns how long this node has been without a leader, or 0 if it has one. The result
// depends on regular calls of Store.Leader, which records when the leader first went missing.
func (s *Store) Leaderless() time.Duration {
	if at := s.leader.leaderless.Load(); at != nil {
		return time.Since(*at)
	}
	return 0
}

// LeadershipChanged returns a channel that is closed the next time this node
// gains or loses leadership, or the store closes.
func (s *Store) LeadershipChanged() <-chan struct{} {
	_, _, _, changed := s.leader.get()
	return changed
}

// WaitLeader waits until this node is the leader. Errors: ErrNotBootstrapped, ErrClosed, the
// store's fatal error, ctx.Err().
func (s *Store) WaitLeader(ctx context.Context) error {
	for {
		if !s.Bootstrapped() {
			return ErrNotBootstrapped
		}
		_, _, leads, changed := s.leaderState()
		if leads {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		case <-s.failed:
			return s.failure
		case <-s.stopped:
			return ErrClosed
		}
	}
}
