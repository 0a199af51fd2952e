//go:build slow

package auditlog_test

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// A node that comes back with an empty data directory goes on checking the records of its former tree.
func TestAReplacedNodeKeepsItsAuditDirectory(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	leader, n := c.Leader(), c.Followers()[0]
	former := activeLog(t, n)
	n.Kill()
	apitest.WantStatus(t, leader.DoRetrying("POST", "sys/storage/raft/remove-peer", leader.Root(), fixture.ServerID(n.ID())), 204)
	apitest.NoError(t, os.RemoveAll(n.DataDir()))
	c.Join(n, false)
	c.Settle()
	fixture.WantLogsWhole(t, leader, 4)
	apitest.NoError(t, os.RemoveAll(filepath.Join(n.AuditDir(), audit.TreeDir, former.ID)))
	for _, l := range fixture.WantLogsWhole(t, leader, 4) {
		if l.ID == former.ID && (l.State != wire.AuditTreeRemoved || l.Compared == nil || l.Compared.To < former.LastSeq()) {
			t.Errorf("the former tree: %+v", l)
		}
	}
}

// The backup does not know what was pruned after it.
func TestADisasterRestoreKeepsAPrunedAuditDirectory(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1, apitest.AuditBlock(`keep_size = "1MiB"`, `rotate_size = "512KiB"`))
	n := c.Nodes[0]
	activeLog(t, n)
	backup := fixture.WriteFile(t, filepath.Join(t.TempDir(), "b.snapshot"), fixture.SaveBackup(t, n))
	n.Stop()
	log, err := audit.Open(audit.Options{Dir: n.AuditDir(), Node: n.ID(), Durability: audit.DurabilityOS, RotateSize: 512 << 10})
	apitest.NoError(t, err)
	for range 8000 {
		r := &audit.Record{Type: audit.TypeNode, Operation: "filler", Outcome: audit.OutcomeOK}
		for range 10 {
			r.Detail += rand.Text()
		}
		apitest.NoError(t, log.Append(r))
	}
	apitest.NoError(t, log.Close())
	n.Start()
	n.Unseal()
	poll.Eventually(t, "the node prunes", func() bool {
		oldest, _ := filepath.Glob(filepath.Join(n.AuditDir(), "audit-00000000000000000001.*"))
		return len(oldest) == 0
	})
	fixture.WantLogsWhole(t, n, 1)
	n.Stop()
	back := c.Add(n.ID(), apitest.AuditDir(n.AuditDir()))
	back.RestoreFrom(n, backup, "--accept-resurrection")
	fixture.WantLogsWhole(t, back, 2)
	discardAuditLog(t, back)
	n.Forget()
	n.NoteOfflineCommand() // for the start of back
}
