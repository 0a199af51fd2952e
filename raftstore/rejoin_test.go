package raftstore

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/test/harness/poll"
)

// The first node is replaced, and its successor has only the start of the log, in which its id is the
// only voter. It must not elect itself, not even after a restart, and can lead once it has caught up.
func TestSuccessorStartsNoElectionOnAnOldLog(t *testing.T) {
	t.Parallel()
	c := newMesh(t, 3)
	propose(t, c.stores[0], "one")
	c.waitApplied("one") // the others now know that they are voters
	var first raft.Log
	must(t, c.stores[0].logStore.GetLog(1, &first))
	closeStore(t, c.stores[0])
	c.startElection(2, 1)
	var leader *Store
	poll.Eventually(t, "the others remove node0", func() bool {
		for _, s := range c.stores[1:] {
			if s.Leading() && s.Remove(testContext(t), "node0") == nil {
				leader = s
			}
		}
		return leader != nil
	})
	removal := leader.LastIndex()

	c.dirs[0] = t.TempDir()
	c.open(0)
	c.admit(0)
	c.memberList.Member("node0").RejoinIndex = removal
	must(t, c.stores[0].Join(c.memberList, c.ca.sign(t, "node0", c.stores[0].identity.Public)))
	must(t, c.stores[0].logStore.StoreLog(&first))
	closeStore(t, c.stores[0])
	c.open(0)
	successor := c.stores[0]
	if servers, err := successor.Servers(); err != nil || len(servers) != 1 || !servers[0].Voter {
		t.Fatalf("the successor's configuration: %v, %v", servers, err)
	}
	timeout := func() any { return successor.node.Load().raft.ReloadableConfig().HeartbeatTimeout }
	if timeout() != noElection || successor.node.Load().raft.State() != raft.Follower {
		t.Fatalf("the successor is %v, with a timeout of %v", successor.node.Load().raft.State(), timeout())
	}

	c.admit(0) // it has another port now
	c.publishMemberList()
	poll.Eventually(t, "the successor is added", func() bool {
		return c.stores[1].AddReplica(testContext(t), "node0") == nil || c.stores[2].AddReplica(testContext(t), "node0") == nil
	})
	poll.Eventually(t, "the successor has the usual timeout", func() bool { return timeout() == successor.opts.heartbeat() })
	if successor.LastIndex() < removal {
		t.Errorf("its log ends at %d, before the removal at %d", successor.LastIndex(), removal)
	}
}
