package raftstore

import (
	"bytes"
	"errors"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/test/harness/poll"
)

// slowRead holds back the result of one entry's read for raft's replication, as a slow disk does.
type slowRead struct {
	storage
	index   uint64
	waiting atomic.Int32
	release chan struct{}
}

func (s *slowRead) GetLog(index uint64, l *raft.Log) error {
	err := s.storage.GetLog(index, l)
	if index == s.index && bytes.Contains(debug.Stack(), []byte("setNewLogs")) {
		s.waiting.Add(1)
		<-s.release
	}
	return err
}

// A leader is deposed, and its log overwritten, between two reads for one AppendEntries request.
// No node applies an entry that was not committed.
func TestADeposedLeaderSendsNoMixOfTwoLogs(t *testing.T) {
	t.Parallel()
	c := newMeshWith(t, 4, Options{TrailingLogs: 4096})
	old := c.stores[0]
	must(t, old.node.Load().raft.DemoteVoter("node3", 0, 0).Error())
	propose(t, old, "one")
	c.waitApplied("one")

	oldTerm := old.node.Load().raft.CurrentTerm()
	disk := &slowRead{index: old.LastIndex() + 1, release: make(chan struct{})}
	release := sync.OnceFunc(func() { close(disk.release) })
	defer release()
	old.logStore.file.Lock()
	disk.storage, old.logStore.db = old.logStore.db, disk
	old.logStore.file.Unlock()
	old.transport.(*transport).absent.beginTransfer() // so that raft keeps reading for followers that are down
	for _, s := range c.stores[1:] {
		go s.Close()
	}
	for _, s := range c.stores[1:] {
		s.Close()
	}
	for range 200 { // more than the cache holds
		old.Enqueue([]byte("uncommitted"))
	}
	poll.Eventually(t, "node0 reads for all three", func() bool { return disk.waiting.Load() == 3 })
	poll.Eventually(t, "node0 steps down", func() bool { return !old.Leading() })

	// The other voters elect a leader, which overwrites node0's log. They cannot reach node3 yet.
	for i := 1; i <= 2; i++ {
		c.open(i)
		c.admit(i)
	}
	must(t, c.stores[1].SetMemberList(c.memberList))
	must(t, c.stores[2].SetMemberList(c.memberList))
	c.startElection(2, 1)
	poll.Eventually(t, "a new leader", func() bool { return c.stores[1].Leading() || c.stores[2].Leading() })
	second, third := c.stores[1], c.stores[2]
	if third.Leading() {
		second, third = third, second
	}
	propose(t, second, slices.Repeat([]string{"committed"}, 70)...)
	poll.Eventually(t, "node0 follows", func() bool { return len(c.machines[0].read()) == 71 })

	// node0's read returns, and its request reaches the replica, which is still in the old term.
	c.open(3)
	c.admit(3)
	must(t, old.SetMemberList(c.memberList))
	release()
	time.Sleep(time.Second) // time for a request that must not be sent
	// Whether raft's own request would arrive in that time depends on the machine, so also send one directly.
	late := &raft.AppendEntriesRequest{Term: oldTerm}
	if err := old.transport.AppendEntries("node3", "node3", late, new(raft.AppendEntriesResponse)); !errors.Is(err, errTermOver) {
		t.Errorf("a request of the old term: %v", err)
	}

	must(t, second.TransferLeadership(testContext(t), third.identity.NodeID))
	poll.Eventually(t, "the next leader", third.Leading)
	c.publishMemberList()
	propose(t, third, "last")
	poll.Eventually(t, "node3 catches up", func() bool { return slices.Contains(c.machines[3].read(), "last") })
	if got := c.machines[3].read(); slices.Contains(got, "uncommitted") {
		t.Errorf("node3 applied %q, the leader %q", got[:3], c.machines[0].read()[:3])
	}
}
