package raftstore

import (
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/test/harness/poll"
)

// The first AppendEntries after a snapshot refers to a previous entry that exists only in the
// snapshot. A follower must accept such a request more than once: the leader resends it if the
// response is lost, and a new leader may send it with different entries.
func TestFirstAppendAfterSnapshotCanBeResent(t *testing.T) {
	t.Parallel()
	c, leader := newScripted(t)
	must(t, c.stores[1].Join(c.memberList, c.ca.sign(t, "node1", c.stores[1].identity.Public)))
	propose(t, c.stores[0], "one")
	must(t, c.stores[0].Snapshot(testContext(t)))
	metas, err := c.stores[0].snapshots.List()
	must(t, err)
	meta, data, err := c.stores[0].snapshots.Open(metas[0].ID)
	must(t, err)
	defer data.Close()
	first := appendOf(5, meta.Index, meta.Term, meta.Index, "leftover")
	must(t, leader.InstallSnapshot("node1", "node1", &raft.InstallSnapshotRequest{
		RPCHeader: first.RPCHeader, SnapshotVersion: meta.Version, Term: 5, LastLogIndex: meta.Index, LastLogTerm: meta.Term,
		Configuration: raft.EncodeConfiguration(meta.Configuration), ConfigurationIndex: meta.ConfigurationIndex, Size: meta.Size,
	}, new(raft.InstallSnapshotResponse), data))
	for i, a := range []*raft.AppendEntriesRequest{
		first, first,
		appendOf(6, meta.Index, meta.Term+1, meta.Index+1, "of another history"),
		appendOf(6, meta.Index, meta.Term, meta.Index+1), // this empty append must not commit the entry left by the previous leader
		appendOf(6, meta.Index, meta.Term, meta.Index+1, "two"),
	} {
		var answer raft.AppendEntriesResponse
		must(t, leader.sendAppend("node1", "node1", a, &answer))
		if answer.Success != (a.PrevLogTerm == meta.Term) {
			t.Fatalf("append %d: success is %v", i, answer.Success)
		}
	}
	poll.Eventually(t, "the follower applies the committed entries", func() bool { return slices.Equal(c.machines[1].read(), []string{"one", "two"}) })
}
