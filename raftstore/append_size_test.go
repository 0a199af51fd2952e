package raftstore

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/test/harness/poll"
)

func TestAppendLimitFollowsTheLink(t *testing.T) {
	t.Parallel()
	var z appendSizer
	check := func(desc string, want int) {
		t.Helper()
		if got := z.limit("a"); got != want {
			t.Errorf("%s: the limit is %d, want %d", desc, got, want)
		}
	}
	z.accepted("a", 1, false, 0)
	check("the limit held nothing back", minAppendBytes)
	z.accepted("a", 1, true, 250*time.Millisecond)
	check("a full and fast append", 2*minAppendBytes)
	z.accepted("a", 1, true, fastAppend)
	check("neither fast nor slow", 2*minAppendBytes)
	for range 20 {
		z.accepted("a", 1, true, 0)
	}
	check("many fast appends", maxAppendBytes)
	z.accepted("a", 1, true, 3*fastAppend)
	check("a slow append", maxAppendBytes/2)
	z.failed("a")
	check("a failure", minAppendBytes)
	z.accepted("a", 1, true, 3*fastAppend)
	check("a slow append at the minimum", minAppendBytes)
}

func TestCompactionIsHeldBackWithinABound(t *testing.T) {
	t.Parallel()
	var z appendSizer
	z.accepted("near", 50000, false, 0)
	z.accepted("far", 1000, false, 0)
	for index, want := range map[uint64]uint64{900: 900, 1000: 999, 999 + maxHeldLogs: 999, 1000 + maxHeldLogs: 1000 + maxHeldLogs} {
		if got := z.compactable(index); got != want {
			t.Errorf("of %d entries, %d may be deleted, want %d", index, got, want)
		}
	}
	if z.failed("far"); z.compactable(2000) != 2000 {
		t.Error("entries are kept for a follower that fails")
	}
}

// heldAppends records the size of each append that a follower stores, once resume is closed.
type heldAppends struct {
	storage
	resume chan struct{}

	mu             sync.Mutex
	entries, bytes []int
}

func (h *heldAppends) StoreLogs(logs []*raft.Log) error {
	<-h.resume
	size := 0
	for _, l := range logs {
		size += len(l.Data)
	}
	h.mu.Lock()
	h.entries, h.bytes = append(h.entries, len(logs)), append(h.bytes, size)
	h.mu.Unlock()
	return h.storage.StoreLogs(logs)
}

// lagBehind lets a replica fall behind by the given entries while the leader compacts its log, and then catch up.
func lagBehind(t *testing.T, entries []string) (*heldAppends, *recorder) {
	t.Helper()
	c := newMesh(t, 2)
	leader, replica := c.stores[0], c.stores[1]
	must(t, leader.node.Load().raft.DemoteVoter("node1", 0, 0).Error())
	propose(t, leader, "first")
	c.waitApplied("first")
	poll.Eventually(t, "the leader has the replica's response", func() bool { return leader.appends.compactable(leader.LastIndex()+1) < leader.LastIndex() })

	disk := &heldAppends{resume: make(chan struct{})}
	resume := sync.OnceFunc(func() { close(disk.resume) })
	defer resume()
	replica.logStore.file.Lock()
	disk.storage, replica.logStore.db = replica.logStore.db, disk
	replica.logStore.file.Unlock()
	for _, entry := range entries {
		leader.Enqueue([]byte(entry))
	}
	must(t, leader.Barrier(testContext(t)))
	must(t, leader.Snapshot(testContext(t)))
	resume()
	c.waitApplied(append([]string{"first"}, entries...)...)
	closeStore(t, replica)
	return disk, c.machines[1]
}

func TestALaggingFollowerGetsLongAppendsAndNoSnapshot(t *testing.T) {
	t.Parallel()
	disk, machine := lagBehind(t, slices.Repeat([]string{"small"}, 1000))
	if _, restores := machine.count(); restores != 0 {
		t.Fatalf("the replica installed %d snapshots", restores)
	}
	if slices.Max(disk.entries) <= raft.DefaultConfig().MaxAppendEntries {
		t.Errorf("the appends had %d entries", disk.entries)
	}
}

func TestAppendsOfLargeEntriesAreBounded(t *testing.T) {
	t.Parallel()
	disk, _ := lagBehind(t, slices.Repeat([]string{strings.Repeat("x", MaxEntry)}, 12))
	if disk.bytes[0] != MaxEntry || slices.Max(disk.bytes) > maxAppendBytes {
		t.Errorf("the appends had %d bytes", disk.bytes)
	}
}
