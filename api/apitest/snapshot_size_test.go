package apitest_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/raftstore/testhook"
)

// If a backup is too large to restore into a running cluster, the save, verify and restore
// responses all say so. The backup can still be restored into an empty data directory.
func TestOversizedBackup(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "backups")
	c := apitest.NewCluster(t, 1, apitest.Limit(testhook.MaxRestorable, 512<<10))
	n := c.Nodes[0]
	n.Stop()
	n.Configure(fmt.Sprintf("snapshots {\n  directory = %q\n  every = \"1s\"\n  keep = 2\n}", dir))
	n.Start()
	c.Unseal(n)
	c.Settle()
	fill := func(from, to int) {
		for i := range to - from {
			n.Must(fmt.Sprintf("sys/policies/acl/p%d", from+i), object{"policy": "#" + strings.Repeat("x", 63<<10)})
		}
	}
	const header = "X-Signet-Warning"
	fill(0, 6) // keep the state below the restore limit
	short := n.Get("sys/storage/raft/snapshot", n.Root())
	if short.Header.Get(header) != "" || strings.Contains(string(verify(n, short.Body).Body), "long") {
		t.Errorf("a warning of a backup that is not too long: %v", short.Header)
	}
	wantStatus(t, restore(n, short.Body), 200)

	fill(6, 9)
	long := wantStatus(t, n.Get("sys/storage/raft/snapshot", n.Root()), 200)
	const why = "a running cluster can restore at most 524288; a restore into an empty data directory has no limit"
	if got := long.Header.Get(header); !strings.Contains(got, why) {
		t.Errorf("to save it warns with %q", got)
	}
	if r := wantStatus(t, verify(n, long.Body), 200); !strings.Contains(string(r.Body), why) {
		t.Errorf("to verify it says %s", r)
	}
	wantText(t, wantError(t, restore(n, long.Body), 400, "bad_snapshot"), why)
	if got := n.Get("sys/storage/raft/snapshot-status", n.Root()); got.At("data", "restoring") != nil || got.At("data", "generation") != json.Number("1") {
		t.Errorf("something was staged: %s", got)
	}
	eventually(t, "the schedule says so", func() bool {
		return strings.Contains(n.Log(), "cannot be restored into the running cluster") && strings.Contains(string(n.Get("sys/metrics", n.Root()).Body), "\nsignet_snapshot_too_long 1\n")
	})

	back := c.Add("back")
	back.RestoreFrom(n, writeFile(t, filepath.Join(t.TempDir(), "b.snapshot"), long.Body), "--accept-resurrection")
	wantStatus(t, back.Get("sys/policies/acl/p8", back.Root()), 200)
}
