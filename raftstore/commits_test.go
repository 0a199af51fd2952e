package raftstore

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/test/harness/poll"
)

// With a one-hour CommitTimeout and no further appends, only commitNotifier can tell the followers
// about a commit.
func TestFollowersAreNotifiedOfCommits(t *testing.T) {
	t.Parallel()
	c := newMeshWith(t, 3, Options{commitTimeout: time.Hour})
	for i := range 5 {
		entry := fmt.Sprint("entry", i)
		if _, err := c.stores[0].Propose(testContext(t), []byte(entry)); err != nil {
			t.Fatal(err)
		}
		for _, b := range c.machines {
			poll.Eventually(t, "a node applies "+entry, func() bool {
				read := b.read()
				return len(read) > 0 && read[len(read)-1] == entry
			})
		}
	}
}

// fakeFollower records commit notifications, and accepts them unless deny is set.
type fakeFollower struct {
	mu   sync.Mutex
	sent []raft.AppendEntriesRequest
	deny bool
}

func (w *fakeFollower) send(_ raft.ServerID, _ raft.ServerAddress, a *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sent = append(w.sent, *a)
	r.Success = !w.deny
	return nil
}

// notified waits for the notifier to finish sending, and returns the commit indexes received since
// the last call.
func (w *fakeFollower) notified(c *commitNotifier) (indexes []uint64) {
	c.senders.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, a := range w.sent {
		if len(a.Entries) > 0 || a.PrevLogEntry != a.LeaderCommitIndex {
			panic("a notification carries more than the commit index")
		}
		indexes = append(indexes, a.LeaderCommitIndex)
	}
	w.sent = nil
	return indexes
}

func TestCommitNotificationNeedsReplicatedEntry(t *testing.T) {
	t.Parallel()
	w := &fakeFollower{}
	c := &commitNotifier{send: w.send, senders: &sync.WaitGroup{}}
	check := func(desc string, want ...uint64) {
		t.Helper()
		if got := w.notified(c); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s: told %d, not %d", desc, got, want)
		}
	}
	took := func(term, prev, entries, commit uint64) {
		a := &raft.AppendEntriesRequest{Term: term, PrevLogEntry: prev, LeaderCommitIndex: commit}
		for i := range entries {
			a.Entries = append(a.Entries, &raft.Log{Index: prev + 1 + i, Term: term})
		}
		c.appended("a", "address", a)
	}
	commit := func(index uint64) { c.committed(&raft.Log{Index: index, Term: 3}) }

	commit(4)
	check("nobody follows")
	took(3, 0, 0, 0)
	check("a heartbeat does not reveal the follower's log")
	took(3, 1, 3, 1)
	check("the follower reached the committed entry", 4)
	took(3, 4, 2, 4)
	check("the follower already knows the commit index")
	commit(5)
	check("the follower's log is ahead of the commit index", 5)
	commit(5)
	commit(4)
	check("nothing new")
	commit(9)
	check("it does not have that yet")
	took(3, 6, 3, 5)
	check("now it has", 9)
	took(3, 9, 1, 5)
	commit(10)
	took(2, 0, 20, 1)
	check("a late append from an older term", 10)
	took(4, 0, 0, 0)
	commit(11)
	check("a new term resets the follower's progress")
	took(4, 10, 1, 10)
	check("its progress is known again", 11)

	w.deny = true
	took(4, 11, 1, 11)
	commit(12)
	check("it does not agree, and is left alone until there is something new", 12)
	w.deny = false
	took(4, 12, 1, 11)
	check("then told with the next append that it takes", 12)
	commit(13)
	check("later commits are sent too", 13)
	c.close()
	took(4, 13, 1, 13)
	commit(14)
	check("nobody sends after the end")
}
