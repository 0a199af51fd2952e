//go:build slow

package backup_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

func scheduledNode(t *testing.T, dir string) *apitest.Node {
	n := apitest.New(t, apitest.Uninitialized())
	n.Stop()
	n.Configure(fmt.Sprintf("snapshots {\n  directory = %q\n  every = \"1s\"\n  keep = 2\n}", dir))
	n.Start()
	n.Init()
	n.Unseal()
	return n
}

// Scheduled snapshots are valid. Retention deletes the oldest ones and leaves unrelated files
// alone.
func TestScheduledSnapshotsAreKept(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "backups")
	other := fixture.SaveBackup(t, apitest.New(t))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	foreign := filepath.Join(dir, "signet-20200101T000000Z-1.snapshot")
	strange := filepath.Join(dir, "signet-20200101T000000Z-2.snapshot")
	left := filepath.Join(dir, "signet-20200101T000000Z-3.snapshot.partial")
	for path, content := range map[string][]byte{foreign: other, strange: []byte("?"), left: []byte("?")} {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		old := time.Now().Add(-time.Hour)
		if err := os.Chtimes(path, old, old); err != nil {
			t.Fatal(err)
		}
	}
	n := scheduledNode(t, dir)
	seen := map[string]bool{}
	poll.Eventually(t, "four snapshots came", func() bool {
		n.Must("transit/keys/web", object{"type": "ed25519"}) // advance the raft index, so that another snapshot is due
		n.Must("sys/policies/acl/p", object{"policy": fmt.Sprintf(`path "p%d" { capabilities = ["read"] }`, len(seen))})
		whole, all := fixture.ScheduledSnapshots(t, dir)
		if all > 8 { // 2 unrelated files, 3 snapshots (2 retained, 1 new) and their 3 tombstone files
			t.Fatalf("there are %d files: %v", all, whole)
		}
		for _, path := range whole {
			seen[path] = true
		}
		return len(seen) >= 6
	})
	for _, path := range []string{foreign, strange} {
		if _, err := os.Stat(path); err != nil {
			t.Errorf("what is not this cluster's went: %v", err)
		}
	}
	if _, err := os.Stat(left); err == nil {
		t.Error("what a killed process left is still there")
	}
	metrics := string(n.Get("sys/metrics", n.Root()).Body)
	for _, name := range []string{"signet_snapshots_total", "signet_snapshot_last_success_timestamp_seconds", "signet_snapshot_last_size_bytes"} {
		if !strings.Contains(metrics, "\n"+name+" ") || strings.Contains(metrics, "\n"+name+" 0\n") {
			t.Errorf("%s says nothing", name)
		}
	}
	poll.Eventually(t, "the log reports a snapshot", func() bool { return strings.Contains(n.Log(), "scheduled backup saved") })
	whole, _ := fixture.ScheduledSnapshots(t, dir)
	beside, err := filepath.Glob(filepath.Join(dir, "*.tombstones"))
	if err != nil || len(beside) < 2 || len(beside) > 3 {
		t.Errorf("the tombstones are %v, %v", beside, err)
	}
	raw, err := os.ReadFile(whole[len(whole)-1])
	if err != nil { // the node may have just pruned this snapshot
		t.Skip(err)
	}
	apitest.WantStatus(t, verify(n, raw), 200)
}

// A key that the old leader had no time to save is saved by the new leader, which keeps the regular backup.
func TestNewLeaderBacksUpANewKey(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "backups")
	c := apitest.NewCluster(t, 2)
	for _, n := range c.Nodes {
		n.Configure(fmt.Sprintf("snapshots {\n  directory = %q\n  every = \"6h\"\n  keep = 1\n}", dir))
		n.Restart()
		c.Unseal(n)
		c.Settle()
	}
	poll.Eventually(t, "the first backup exists", func() bool {
		whole, _ := fixture.ScheduledSnapshots(t, dir)
		return len(whole) > 0
	})

	old := c.Leader()
	old.Must("transit/keys/orders", object{"type": "aes256-gcm96"})
	old.Must("sys/step-down", nil)

	var schedule wire.ScheduledSnapshots
	raft := old.Client(old.Root()).Raft()
	poll.Eventually(t, "an interim backup has the key", func() bool {
		schedule, _ = raft.ScheduledSnapshots(t.Context()) // empty on an error
		saved := schedule.Status == wire.ScheduleOK && schedule.UnsavedCount == 0
		return saved && strings.HasSuffix(schedule.Latest.Path, "-interim.snapshot")
	})
	if got := len(schedule.Snapshots); got != 2 {
		t.Errorf("there are %d backups, want a regular and an interim one: %+v", got, schedule.Snapshots)
	}
}

// Killing the node never leaves a partial file with the name of a complete snapshot.
func TestAKillLeavesNoHalfSnapshot(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "backups")
	n := scheduledNode(t, dir)
	for i := range 30 {
		n.Must(fmt.Sprintf("transit/keys/k%d", i), object{"type": "ed25519"})
	}
	for round := range 3 {
		poll.Eventually(t, "a snapshot begins", func() bool { _, all := fixture.ScheduledSnapshots(t, dir); return all > 0 })
		time.Sleep(time.Duration(round) * 371 * time.Millisecond)
		n.Kill()
		whole, _ := fixture.ScheduledSnapshots(t, dir)
		var raws [][]byte
		for _, path := range whole {
			raw, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			raws = append(raws, raw)
		}
		n.Start()
		n.Unseal()
		for i, raw := range raws {
			if r := verify(n, raw); r.Status != 200 {
				t.Errorf("%s: %s", whole[i], r)
			}
		}
	}
}

// A backup writes an audit record, which leads to a checkpoint. That is no reason for another backup,
// so an idle cluster comes to rest.
func TestScheduledSnapshotSkipsUnchangedState(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "backups")
	n := scheduledNode(t, dir)
	index := func() int64 { return apitest.Number(t, n.Get("sys/leader", ""), "raft_committed_index") }
	schedule := func() (s wire.ScheduledSnapshots) {
		apitest.NoError(t, json.Unmarshal(fixture.JSON(t, n.Get("sys/storage/raft/snapshots", n.Root()).At("data")), &s))
		return s
	}
	awaitCurrent := func() {
		since := time.Now()
		poll.Eventually(t, "the newest backup is current", func() bool { return schedule().CurrentAt.After(since) })
	}
	n.Must("sys/audit-log/checkpoint", nil) // the start of the tree is a change
	awaitCurrent()
	backup := schedule().Latest
	for range 3 {
		before := index()
		if n.Must("sys/audit-log/checkpoint", nil); index() == before {
			t.Fatal("there was no checkpoint")
		}
		awaitCurrent()
	}
	if s := schedule(); s.Status != wire.ScheduleOK || int64(s.Latest.Index) >= index() {
		t.Errorf("at index %d the schedule is %+v", index(), s)
	}
	const rest = 12 * time.Second // longer than the time between checkpoints
	for last, since, end := index(), time.Now(), time.Now().Add(5*rest); time.Since(since) < rest; time.Sleep(200 * time.Millisecond) {
		if now := index(); now != last {
			last, since = now, time.Now()
		}
		if time.Now().After(end) {
			t.Fatal("an idle node keeps writing raft entries")
		}
	}
	if got := schedule().Latest; got.Path != backup.Path {
		t.Errorf("checkpoints caused the backup %s after %s", got.Path, backup.Path)
	}
	n.Must("transit/keys/web", object{"type": "ed25519"})
	poll.Eventually(t, "a change is backed up", func() bool { return schedule().Latest.Index > backup.Index })
}

// A clock that ran ahead can leave snapshots dated in the future. Retention must delete those
// rather than the snapshots that were really taken later.
func TestScheduledSnapshotsAfterAClockWasAhead(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "backups")
	n := scheduledNode(t, dir)
	poll.Eventually(t, "a snapshot comes", func() bool { whole, _ := fixture.ScheduledSnapshots(t, dir); return len(whole) > 0 })
	raw := fixture.SaveBackup(t, n)
	var ahead []string
	for i := range 2 {
		ahead = append(ahead, fixture.WriteFile(t, filepath.Join(dir, fmt.Sprintf("signet-20990101T00000%dZ-1.snapshot", i)), raw))
	}
	written := map[string]bool{}
	poll.Eventually(t, "three new ones came", func() bool {
		n.Must("sys/policies/acl/p", object{"policy": fmt.Sprintf("# %d", len(written))})
		whole, _ := fixture.ScheduledSnapshots(t, dir)
		for _, path := range whole {
			written[path] = true
		}
		return len(written) >= len(ahead)+3
	})
	// The node prunes old snapshots only after it writes a new one, so wait for the deletions.
	for _, path := range ahead {
		poll.Eventually(t, path+" is gone", func() bool { _, err := os.Stat(path); return os.IsNotExist(err) })
	}
}
