package raftstore

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/test/harness/poll"
)

func isOld(data []byte) bool { return bytes.HasPrefix(data, []byte("old")) }

func logFileHas(t *testing.T, s *Store, text string) bool {
	t.Helper()
	raw, err := os.ReadFile(s.logStore.path)
	must(t, err)
	return bytes.Contains(raw, []byte(text))
}

func TestPurge(t *testing.T) {
	t.Parallel()
	for _, entries := range [][]string{{"old-1", "old-2", "new"}, {"old-1", "old-2"}} { // the second leaves an empty log
		dir := t.TempDir()
		s := openLeader(t, dir, newRecorder())
		for _, entry := range entries {
			propose(t, s, entry)
			must(t, s.Snapshot(testContext(t)))
		}
		term := s.Term()
		time.Sleep(time.Millisecond) // raft names a snapshot by its index and millisecond
		must(t, s.Purge(testContext(t), 1, isOld))
		if left, _ := os.ReadDir(s.snapshots.dir); len(left) != 1 || logFileHas(t, s, "old-") {
			t.Errorf("%d snapshots are left, or old entries", len(left))
		}
		must(t, s.logStore.DeleteRange(0, 1)) // raft compacts even an empty log
		wantPrivateModes(t, dir)
		closeStore(t, s)

		m := newRecorder()
		s = open(t, dir, m)
		waitReady(t, s)
		propose(t, s, "old-3")
		must(t, s.Purge(testContext(t), 1, isOld))
		if !slices.Equal(m.read(), append(entries, "old-3")) || s.Term() <= term || !logFileHas(t, s, "old-3") {
			t.Errorf("after a restart and the same purge: %q in term %d", m.read(), s.Term())
		}
	}
}

func TestFailedPurgeKeepsNodeRunning(t *testing.T) {
	t.Parallel()
	s := openLeader(t, t.TempDir(), newRecorder())
	propose(t, s, "old-1")
	must(t, os.MkdirAll(filepath.Join(s.logStore.path+tempSuffix, "in the way"), 0o700))
	if s.Purge(testContext(t), 1, isOld) == nil {
		t.Fatal("the purge succeeded without a copy")
	}
	propose(t, s, "new")
	must(t, os.RemoveAll(s.logStore.path+tempSuffix))
	must(t, s.Purge(testContext(t), 1, isOld))
	if logFileHas(t, s, "old-") {
		t.Error("the second attempt left old entries")
	}
}

// The leader resends an append if the response is lost. The follower may have purged its log since.
func TestAppendIsResentAfterPurge(t *testing.T) {
	t.Parallel()
	c, leader := newScripted(t)
	follower := c.stores[1]
	must(t, follower.Join(c.memberList, c.ca.sign(t, "node1", follower.identity.Public)))
	timings := follower.node.Load().raft.ReloadableConfig()
	timings.TrailingLogs = 512 // the default, so that only the purge drops entries
	must(t, follower.node.Load().raft.ReloadConfig(timings))
	accepts := func(a *raft.AppendEntriesRequest) bool {
		var answer raft.AppendEntriesResponse
		must(t, leader.sendAppend("node1", "node1", a, &answer))
		return answer.Success
	}
	accepts(appendOf(5, 0, 0, 3, "old-1", "old-2", "three"))
	poll.Eventually(t, "three entries", func() bool { return len(c.machines[1].read()) == 3 })
	must(t, follower.Purge(testContext(t), 1, isOld))
	if !accepts(appendOf(5, 1, 5, 2, "old-2")) || !accepts(appendOf(5, 1, 5, 4, "old-2", "three", "four")) {
		t.Fatal("the resent append is rejected")
	}
	poll.Eventually(t, "four entries", func() bool { return slices.Equal(c.machines[1].read(), []string{"old-1", "old-2", "three", "four"}) })
	var answer raft.InstallSnapshotResponse
	older := &raft.InstallSnapshotRequest{RPCHeader: appendOf(5, 0, 0, 0).RPCHeader, Term: 5, LastLogIndex: 3, LastLogTerm: 5, Size: 4}
	if err := leader.InstallSnapshot("node1", "node1", older, &answer, strings.NewReader("data")); err != nil || !answer.Success || len(c.machines[1].read()) != 4 {
		t.Fatalf("a snapshot from before those entries: %+v, %v", answer, err)
	}
	if accepts(appendOf(6, 1, 5, 3, "other", "history")) {
		t.Error("an append that contradicts the snapshot is accepted")
	}
}
