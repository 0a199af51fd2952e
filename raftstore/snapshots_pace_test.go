package raftstore

import (
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/poll"
)

func TestSnapshotThreshold(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		least        uint64
		size, logged int64
		want         uint64
	}{
		{8192, 0, 0, 8192}, {8192, 8192 * typicalEntrySize, 0, 8192}, {8192, 10000 * typicalEntrySize, 0, 10000}, {8192, 1 << 40, 0, maxEntries},
		{8192, -1, -1, 8192}, {1 << 20, 1 << 40, 0, 1 << 20},
		{8192, 10000 * typicalEntrySize, 10000 * typicalEntrySize, 10000}, {8192, 10000 * typicalEntrySize, 10000*typicalEntrySize + 1, 8192},
	} {
		if got := snapshotThreshold(c.least, c.size, c.logged); got != c.want {
			t.Errorf("at least %d, after %d bytes and %d of log: %d, want %d", c.least, c.size, c.logged, got, c.want)
		}
	}
}

// A large state is snapshotted less often than a small one, also after a restart.
func TestSnapshotsOfALargeStateAreRarer(t *testing.T) {
	t.Parallel()
	o := Options{Dir: t.TempDir(), Dev: true, SnapshotThreshold: 20, SnapshotInterval: 5 * time.Millisecond, TrailingLogs: 5}
	s, err := Open(o, newRecorder())
	must(t, err)
	defer s.Close()
	waitReady(t, s)
	for range 30 {
		propose(t, s, strings.Repeat("x", 16384))
		time.Sleep(10 * time.Millisecond) // let the first snapshot happen as soon as it is due
	}
	least := uint64(12 * 16384 / typicalEntrySize) // the snapshot threshold grows with the last snapshot's size, which is at least 12 of the 16 KiB entries
	poll.Eventually(t, "the next snapshot comes later", func() bool { return s.node.Load().raft.ReloadableConfig().SnapshotThreshold >= least })
	closeStore(t, s)
	s, err = Open(o, newRecorder())
	must(t, err)
	defer s.Close()
	if got := s.node.Load().raft.ReloadableConfig(); got.SnapshotThreshold < least || got.HeartbeatTimeout != 50*time.Millisecond {
		t.Errorf("after a restart: %+v, want %d at least", got, least)
	}
	before := s.Indexes().LastSnapshot
	waitReady(t, s)
	for range 50 {
		propose(t, s, "y")
	}
	time.Sleep(100 * time.Millisecond) // give raft time for twenty checks of whether a snapshot is due
	if now := s.Indexes().LastSnapshot; now != before {
		t.Errorf("a snapshot at %d after one at %d, of some 400 KiB", now, before)
	}
	for range 30 { // write a few entries that together are larger than the state
		propose(t, s, strings.Repeat("z", 32768))
	}
	poll.Eventually(t, "a snapshot comes once the log is as long as the state", func() bool { return s.Indexes().LastSnapshot != before })
}
