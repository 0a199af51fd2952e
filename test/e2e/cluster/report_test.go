//go:build slow

package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// awaitServers polls the node list at n, because a busy machine can make any node miss one request.
func awaitServers(t *testing.T, c *apitest.Cluster, n *apitest.Node, label string, is func(servers map[string]wire.RaftServer) bool) {
	t.Helper()
	raft := n.Client(n.Root()).Raft()
	c.Eventually(label, func() bool {
		config, _ := raft.Configuration(t.Context()) // empty on an error
		servers := map[string]wire.RaftServer{}
		for _, s := range config.Servers {
			servers[s.NodeID] = s
		}
		return is(servers)
	})
}

func TestNodesReportLeaseClockDiskAndUnsealProgress(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Shares(3, 2), apitest.Clocked())
	asked, sealed := c.Nodes[1], c.Nodes[2]
	before := time.Now()
	sealed.Must("sys/seal", nil)
	apitest.WantStatus(t, sealed.Share(sealed.Shares()[2]), 200)
	sealed.SetClock(time.Hour)
	awaitServers(t, c, asked, "the details of a serving and of a sealed node", func(servers map[string]wire.RaftServer) bool {
		up, down := servers["n1"], servers["n3"]
		if slices.Contains([]*int64{up.LeaseLeftMs, up.ClockOffsetMs, up.AuditFreeBytes, down.LeaseLeftMs, down.ClockOffsetMs}, nil) || down.UnsealProgress == nil {
			return false
		}
		near := func(ms *int64, want time.Duration) bool {
			return (time.Duration(*ms)*time.Millisecond - want).Abs() < time.Second
		}
		return *up.LeaseLeftMs > 0 && *up.AuditFreeBytes > 0 && near(up.ClockOffsetMs, 0) && up.SealedSince.IsZero() && up.UnsealProgress == nil &&
			*down.LeaseLeftMs == 0 && *down.UnsealProgress == 1 && near(down.ClockOffsetMs, time.Hour) && down.SealedSince.After(before)
	})
	if id := sealed.Get("sys/health", "").Text("node_id"); id != "n3" {
		t.Errorf("the sealed node's health names %q", id)
	}
	sealed.SetClock(0)
	sealed.Stop()
	awaitServers(t, c, asked, "a stopped node has no details", func(servers map[string]wire.RaftServer) bool {
		s := servers["n3"]
		return s.NodeID != "" && !s.Reachable && s.LeaseLeftMs == nil && s.ClockOffsetMs == nil && s.AuditFreeBytes == nil
	})
}

func TestSealStatusNamesTheCountedShares(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Shares(5, 3), apitest.Sealed())
	want := func(given string) {
		t.Helper()
		if got := fmt.Sprint(n.Get("sys/seal-status", "").At("given")); got != given {
			t.Errorf("given: %s, want %s", got, given)
		}
	}
	want("<nil>")
	for _, share := range []string{n.Shares()[3], "wrong", n.Shares()[3], n.Shares()[0], n.Shares()[3]} {
		n.Share(share)
	}
	want("[4 1]")
	apitest.WantStatus(t, n.Post("sys/unseal", "", object{"reset": true, "key": n.Shares()[1]}), 200)
	want("[2]")
	n.Share(n.Shares()[0])
	n.Share(n.Shares()[2])
	want("<nil>")
}

// Each node has a directory of its own. n1 writes a backup, n2 then leads and fails, and n3 is asked.
func TestScheduledSnapshotsAreReportedAtAnyNode(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	n1, n2, n3 := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	dir, blocked := t.TempDir(), filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(blocked, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for n, dir := range map[*apitest.Node]string{n1: dir, n2: blocked} {
		n.Configure(fmt.Sprintf("snapshots {\n  directory = %q\n  every = \"1h\"\n  keep = 2\n}", dir))
		n.Restart()
		c.Unseal(n)
		c.Settle()
	}
	raft := n3.Client(n3.Root()).Raft()
	await := func(leader *apitest.Node, status string) (out wire.ScheduledSnapshots) {
		t.Helper()
		c.Eventually("the status is "+status, func() bool {
			if c.Leader() != leader {
				leader.Post("sys/step-down", leader.Root(), object{"server_id": leader.ID()})
			}
			out, _ = raft.ScheduledSnapshots(t.Context()) // empty on an error
			return out.Status == status && out.Leader == leader.ID() && out.Latest != nil
		})
		return out
	}
	out := await(n1, wire.ScheduleOK)
	info, err := os.Stat(out.Latest.Path)
	if err != nil || filepath.Dir(out.Latest.Path) != dir || out.Latest.Bytes != info.Size() || out.Latest.ShareGeneration != 1 || out.Next.IsZero() {
		t.Errorf("%v: %+v, %+v", err, out, out.Latest)
	}
	await(n3, wire.ScheduleNone)
	n1.Must("sys/seal", nil) // a sealed node still lists its files
	if out = await(n2, wire.ScheduleFailing); out.Latest.NodeID != "n1" || out.Failures[0].NodeID != "n2" || out.Failures[0].Error == "" {
		t.Errorf("%+v, %+v", out, out.Latest)
	}
	for _, n := range out.Nodes {
		if n.Answered && (n.DirectoryError != "") != (n.NodeID == "n2") {
			t.Errorf("only the directory of n2 is unreadable: %+v", n)
		}
	}
	apitest.WantError(t, n3.Get("sys/storage/raft/snapshots", n3.Allow("saver", "sys/storage/raft/snapshot", "read")), 403, "permission_denied")
}

func TestNodesOfTheLastReleaseHaveNoDetails(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 2, apitest.Runs(fixture.ReleasedAtLevel1.Path(t)))
	upgraded := c.Nodes[1]
	upgraded.Stop()
	upgraded.RunWith("")
	upgraded.Start()
	c.Unseal(upgraded)
	c.Settle()
	awaitServers(t, c, upgraded, "only the upgraded node has details", func(servers map[string]wire.RaftServer) bool {
		old, own := servers["n1"], servers["n2"]
		return old.Serving && old.LeaseLeftMs == nil && old.AuditFreeBytes == nil && own.AuditFreeBytes != nil && own.ClockOffsetMs == nil
	})
	out, err := upgraded.Client(upgraded.Root()).Raft().ScheduledSnapshots(t.Context())
	if err != nil || !slices.Contains(out.Nodes, wire.SnapshotSchedule{NodeID: "n1"}) {
		t.Errorf("%v: %+v", err, out)
	}
}
