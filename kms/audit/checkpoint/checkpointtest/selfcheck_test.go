package checkpointtest

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/raftstore"
)

func TestSelfCheckAfterAnUnsealIsLogged(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Checkpoint()
	seq := n.AddRecords(3)
	n.Checkpoint()
	n.Succeeds(n.Close())
	n.ChangeRecord(seq)

	out, err := os.Create(filepath.Join(n.Dir, "server.log"))
	n.Succeeds(err)
	defer out.Close()
	n.Service, err = kms.Open(config.Config{
		Store:  raftstore.Options{Dir: filepath.Join(n.Dir, "raft"), Dev: true},
		Audit:  audit.Options{Dir: n.AuditPath(), Durability: audit.DurabilityOS},
		Logger: hclog.New(&hclog.LoggerOptions{Output: out}), Version: "0.0.0-test",
	})
	n.Succeeds(err)
	n.Unseal()
	want := regexp.MustCompile(`(?s)audit log has started: last_seq=[1-9].*audit log has finished: records_read=[1-9]\d* problems=1 duration=`)
	n.Eventually("the self-check logs its start and its result", func() bool {
		text, _ := os.ReadFile(out.Name())
		return want.Match(text)
	})
}
