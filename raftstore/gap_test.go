package raftstore

import (
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/test/harness/poll"
)

// When a node installs a snapshot, raft keeps the tail of its old log. Those entries are older than
// the snapshot, may be uncommitted, and are followed by a gap.

// catchUpBySnapshot makes the leader, node0, compact its log. It then restarts stopped node i and
// waits until that node has caught up.
func (c *mesh) catchUpBySnapshot(i int) {
	c.t.Helper()
	must(c.t, c.stores[0].Snapshot(testContext(c.t)))
	c.options.TrailingLogs = 512
	c.open(i)
	c.admit(i)
	must(c.t, c.stores[i].SetMemberList(c.memberList))
	must(c.t, c.stores[0].SetMemberList(c.memberList))
	poll.Eventually(c.t, "it has the snapshot", func() bool { return slices.Equal(c.machines[i].read(), c.machines[0].read()) })
}

// leaveUncommitted appends entries to the log of a stopped node.
func (c *mesh) leaveUncommitted(node int, entries uint64) {
	c.t.Helper()
	r, err := OpenRecovery(c.stores[node].opts, newRecorder())
	must(c.t, err)
	var leftovers []*raft.Log
	for i := range entries {
		leftovers = append(leftovers, &raft.Log{Index: r.survivor.LastIndex + 1 + i, Term: r.survivor.LastTerm, Data: []byte("uncommitted")})
	}
	must(c.t, r.store.logStore.StoreLogs(leftovers))
	must(c.t, r.Close())
}

func TestASurvivorThatCaughtUpBySnapshot(t *testing.T) {
	t.Parallel()
	for name, later := range map[string][]string{"its log ends before the snapshot": nil, "its log goes on after it": {"four"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newMesh(t, 3)
			propose(t, c.stores[0], "one")
			c.waitApplied("one")
			must(t, c.stores[2].Close())
			must(t, c.stores[0].node.Load().raft.DemoteVoter("node2", 0, 0).Error())
			propose(t, c.stores[0], "two")
			propose(t, c.stores[0], "three")
			c.catchUpBySnapshot(2)
			for _, entry := range later {
				propose(t, c.stores[0], entry)
			}
			want := append([]string{"one", "two", "three"}, later...)
			c.waitApplied(want...)
			for _, s := range c.stores {
				must(t, s.Close())
			}
			b := newRecorder()
			r, err := OpenRecovery(c.stores[2].opts, b)
			must(t, err)
			defer r.Close()
			if servers := r.Survivor().Servers; !slices.Contains(servers, Server{NodeID: "node2"}) {
				t.Errorf("the configuration is from before the demotion: %v", servers)
			}
			_, err = r.RemoveDead([]string{"node0", "node1"})
			must(t, err)
			if got := b.read(); !slices.Equal(got, want) {
				t.Errorf("recovered %q", got)
			}
		})
	}
}

func TestALeaderSendsNothingFromBeforeAGap(t *testing.T) {
	t.Parallel()
	c := newMesh(t, 3)
	propose(t, c.stores[0], "one")
	c.waitApplied("one")
	must(t, c.stores[2].Close())
	// Give node2 the log of a partitioned leader: 70 uncommitted entries, more than one
	// AppendEntries request can carry.
	c.leaveUncommitted(2, 70)
	for range 80 {
		c.stores[0].Enqueue([]byte("more"))
	}
	propose(t, c.stores[0], "last")
	c.catchUpBySnapshot(2)
	c.publishMemberList()
	propose(t, c.stores[0], "after")
	c.waitApplied(c.machines[0].read()...)
	must(t, c.stores[0].TransferLeadership(testContext(t), "node2"))
	poll.Eventually(t, "node2 leads", c.stores[2].Leading)

	b := &onlyCommitted{newRecorder(), t}
	s, err := Open(Options{Dir: t.TempDir(), NodeID: "node3", Listen: "127.0.0.1:0"}, b)
	must(t, err)
	defer s.Close()
	c.stores = append(c.stores, s)
	c.admit(3)
	c.publishMemberList()
	must(t, c.stores[2].AddReplica(testContext(t), "node3"))
	must(t, s.Join(c.memberList, c.ca.sign(t, "node3", s.identity.Public)))
	poll.Eventually(t, "the new node has everything", func() bool { return slices.Equal(b.read(), c.machines[0].read()) })
}

// A follower's uncommitted entries may extend past a snapshot that it installs. The follower must
// still accept the leader's next append.
func TestFollowerWithStaleEntriesPastSnapshot(t *testing.T) {
	t.Parallel()
	c := newMesh(t, 3)
	propose(t, c.stores[0], "one")
	c.waitApplied("one")
	must(t, c.stores[2].Close())
	c.leaveUncommitted(2, 40)
	must(t, c.stores[0].TransferLeadership(testContext(t), "node1")) // transfer leadership away and back to advance the term
	poll.Eventually(t, "node1 leads", c.stores[1].Leading)
	must(t, c.stores[1].TransferLeadership(testContext(t), "node0"))
	poll.Eventually(t, "node0 leads", c.stores[0].Leading)
	propose(t, c.stores[0], "two")
	c.catchUpBySnapshot(2)
	propose(t, c.stores[0], "after")
	c.waitApplied(c.machines[0].read()...)
}

type onlyCommitted struct {
	*recorder
	t *testing.T
}

func (b *onlyCommitted) Apply(index uint64, entry []byte) any {
	if string(entry) == "uncommitted" && !b.t.Failed() {
		b.t.Errorf("entry %d was applied and never committed", index)
	}
	return b.recorder.Apply(index, entry)
}
