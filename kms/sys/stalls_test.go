package sys_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestSingleNodeWithoutItsRaftLogSaysSoAndKeepsSigning(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	key := n.Key("k", "ed25519")
	n.Succeeds(os.Remove(filepath.Join(n.Core.Config.Store.Dir, "raft.db")))

	n.Eventually("health names the stall", func() bool {
		return slices.Contains(n.Sys.Health().Stalls.Causes(), "raft_log_detached")
	})
	if !n.Sys.Health().Serving {
		t.Error("the node isn't ready")
	}
	if n.Core.Replica.OwnStatus(false).Healthy {
		t.Error("the node reports that it can lead")
	}
	if _, err := n.Sign(key); err != nil {
		t.Errorf("sign: %v", err)
	}
	if err := n.WriteRole("role", wire.AppRoleRequest{}); !errors.Is(err, errs.NoLeader) {
		t.Errorf("a write returned %v, want no_leader", err)
	}
}

func TestWatchedStallReachesHealthAndAutopilot(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Sys.WatchStall("working", "unexpected", func() bool { return false })
	n.Sys.WatchStall("blocked", "expected", func() bool { return true })

	health := n.Sys.Health()
	if got := health.Stalls.Causes(); !slices.Equal(got, []string{"blocked"}) {
		t.Errorf("the causes are %q, want only blocked", got)
	}
	status := n.Core.Replica.OwnStatus(false)
	if got := n.Core.Replica.ProblemOf(health.NodeID, &status); got != "expected" {
		t.Errorf("the node's problem is %q, want the stall's message", got)
	}
}
