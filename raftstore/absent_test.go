package raftstore

import (
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/test/harness/poll"
)

// Raft lengthens its pause with each failure that it sees, so it must see none while a follower is away.
func TestFailureIsHeldBackWhileAFollowerIsAway(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*mesh){
		"it returns": func(c *mesh) {
			c.open(1)
			c.admit(1)
			c.publishMemberList()
			c.waitApplied("meanwhile")
		},
		"it is removed":     func(c *mesh) { must(c.t, c.stores[0].node.Load().raft.RemoveServer("node1", 0, 0).Error()) },
		"the leader stops":  func(c *mesh) { closeStore(c.t, c.stores[0]) },
		"a transfer begins": func(c *mesh) { _ = c.stores[0].TransferLeadership(testContext(c.t), "node1") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newMesh(t, 1) // the only voter stays the leader on a busy machine
			leader := c.stores[0]
			waitReady(t, leader)
			c.dirs, c.stores, c.machines = append(c.dirs, t.TempDir()), append(c.stores, nil), append(c.machines, nil)
			c.open(1)
			c.admit(1)
			c.publishMemberList()
			c.join(1)
			closeStore(t, c.stores[1])
			awaitFailedHeartbeat(t, leader)
			out, failed := leader.transport.(*transport), make(chan error, 2)
			go func() {
				failed <- out.AppendEntries("node1", "node1", &raft.AppendEntriesRequest{Term: leader.Term(), PrevLogEntry: 1}, new(raft.AppendEntriesResponse))
			}()
			go func() {
				failed <- out.InstallSnapshot("node1", "node1", &raft.InstallSnapshotRequest{Term: leader.Term()}, new(raft.InstallSnapshotResponse), strings.NewReader(""))
			}()
			propose(t, leader, "meanwhile")
			select {
			case err := <-failed:
				t.Fatalf("raft saw a failure: %v", err)
			case <-time.After(10 * absentPoll):
			}
			end(c)
			poll.Eventually(t, "raft sees both failures", func() bool { return len(failed) == 2 })
		})
	}
}

// awaitFailedHeartbeat returns once the leader has counted the last heartbeat that its only follower answered. Counted
// later, that answer would look like the follower's return.
func awaitFailedHeartbeat(t *testing.T, leader *Store) {
	t.Helper()
	failures := make(chan raft.Observation, 1)
	observer := raft.NewObserver(failures, false, func(o *raft.Observation) bool {
		_, failed := o.Data.(raft.FailedHeartbeatObservation)
		return failed
	})

	r := leader.node.Load()
	r.raft.RegisterObserver(observer)
	defer r.raft.DeregisterObserver(observer)

	poll.Eventually(t, "a heartbeat fails", func() bool { return len(failures) != 0 })
}
