package raftstore

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// The applied index on disk must not decrease while the log is replayed after a restart. It must
// decrease when an older snapshot replaces the state.
func TestPersistedAppliedIndex(t *testing.T) {
	t.Parallel()
	m := appliedMark{stored: 1000}
	for i, c := range []struct {
		applied uint64
		moves   bool
	}{
		{0, false}, {500, false}, {1000, false}, {1001, true}, {1001, false}, {1010, true}, // a restart replays the log up to 1000; only later indexes are recorded
		{990, true}, {990, false}, {995, true}, {1020, true}, // an older snapshot takes the index back to 990, which is recorded too
	} {
		if m.update(c.applied) != c.moves {
			t.Errorf("step %d: %d is written down: %t", i, c.applied, !c.moves)
		}
	}
	d := t.TempDir()
	dir, err := openDataDir(d)
	if err != nil {
		t.Fatal(err)
	}
	defer dir.close()
	if readApplied(dir) != 0 {
		t.Error("there is a mark in an empty directory")
	}
	for _, i := range []uint64{7, 1 << 40, 3} {
		if err := writeMark(dir, appliedFile, i); err != nil || readApplied(dir) != i {
			t.Errorf("%d is read as %d, %v", i, readApplied(dir), err)
		}
	}
}

// A follower must stop if it is sent a snapshot older than its own state. That happens when the
// leader was rolled back to older data and has since compacted its log.
func TestSnapshotBehindAppliedIndexStopsFollower(t *testing.T) {
	t.Parallel()
	c := newMesh(t, 2)
	propose(t, c.stores[0], "one", "two")
	c.waitApplied("one", "two")
	victim, leader := c.stores[1], c.stores[0].transport.(*transport)
	at := victim.Indexes().Applied
	request := func(term, index uint64) *raft.InstallSnapshotRequest {
		return &raft.InstallSnapshotRequest{
			RPCHeader:       raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("node0"), Addr: []byte("node0")},
			SnapshotVersion: 1, Term: term, LastLogIndex: index, LastLogTerm: 1, Size: 1,
		}
	}
	for _, fine := range []*raft.InstallSnapshotRequest{request(victim.Term(), at), request(victim.Term(), at+9), request(victim.Term()-1, at-1)} {
		if err := victim.checkSnapshotInstall(fine); err != nil {
			t.Errorf("term %d, index %d: %v", fine.Term, fine.LastLogIndex, err)
		}
	}
	// After a quorum recovery, the node accepts a snapshot that is older than its state.
	must(t, writeMark(victim.dir, recoveredFile, at))
	must(t, writeMark(victim.dir, appliedFile, at))
	must(t, victim.checkSnapshotInstall(request(victim.Term(), at-1)))
	if err := victim.dir.checkLogComplete(at - 1); err != nil {
		t.Errorf("the next start reports discarded entries as lost: %v", err)
	}
	must(t, writeMark(victim.dir, recoveredFile, at-1))
	err := leader.InstallSnapshot("node1", "node1", request(victim.Term(), at-1), new(raft.InstallSnapshotResponse), bytes.NewReader([]byte{0}))
	if err == nil || !errors.Is(victim.Err(), ErrDiverged) {
		t.Errorf("%v; the node says %v", err, victim.Err())
	}
	if got := c.machines[1].read(); len(got) != 2 {
		t.Errorf("the machine has %q", got)
	}
}

// A node must not start with a missing or outdated raft log. It would vote in elections while
// lacking entries that it had acknowledged.
func TestMissingLogPreventsStart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openLeader(t, dir, newRecorder())
	propose(t, s, "one", "two")
	file, old := s.logStore.path, filepath.Join(t.TempDir(), "old")
	closeStore(t, s)
	copyFile := func(to, from string) {
		b, err := os.ReadFile(from)
		must(t, err)
		must(t, os.WriteFile(to, b, 0o600))
	}
	copyFile(old, file)
	s = openLeader(t, dir, newRecorder())
	propose(t, s, "three")
	closeStore(t, s)
	whole := filepath.Join(t.TempDir(), "whole")
	copyFile(whole, file)
	start := func() error {
		s, err := Open(Options{Dir: dir, Dev: true}, newRecorder())
		if err == nil {
			closeStore(t, s)
		}
		return err
	}
	must(t, os.Remove(file))
	for range 2 { // the first start creates an empty log file, which the second must also refuse
		if err := start(); !errors.Is(err, ErrLogLost) || !strings.Contains(err.Error(), "a new join token") {
			t.Errorf("without the log: %v", err)
		}
	}
	copyFile(file, old)
	if err := start(); !errors.Is(err, ErrLogLost) {
		t.Errorf("with an older log: %v", err)
	}
	// Recovery must fail too, or it would produce a directory that cannot start.
	if r, err := OpenRecovery(Options{Dir: dir, Dev: true}, newRecorder()); !errors.Is(err, ErrLogLost) {
		t.Errorf("recovering an older log: %v", err)
		if err == nil {
			must(t, r.Close())
		}
	}
	copyFile(file, whole)
	must(t, start())
}
