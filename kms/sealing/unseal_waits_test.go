package sealing

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/members"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/test/harness/daemon"
)

// openService returns the service of an uninitialized node. It serves the few tests that need both a node and this
// package's internals, and so can't import kmstest. The others are in package sealingtest.
func openService(t *testing.T, peers ...config.Peer) *Service {
	t.Helper()
	dir := t.TempDir()
	core, err := node.Open(config.Config{
		Store:   raftstore.Options{Dir: filepath.Join(dir, "raft"), Dev: true},
		Audit:   audit.Options{Dir: filepath.Join(dir, "audit"), Durability: audit.DurabilityOS},
		Logger:  hclog.NewNullLogger(),
		Version: "0.0.0-test",
		Peers:   peers,
	})
	if err != nil {
		t.Fatal(err)
	}

	cluster := members.New(core)
	s := New(core, cluster)
	core.Replica.ServePeers(core.Audit)
	core.Go(func() { cluster.Run(core.Running) })
	t.Cleanup(func() {
		core.Stop()
		s.Close()
		if err := errors.Join(core.Store.Close(), core.Audit.Close()); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return s
}

func TestFewSharesWaitAtATime(t *testing.T) {
	t.Parallel()
	joining := openService(t, config.Peer{Address: "http://" + daemon.AddressForTest(t)})
	joining.waitingShares.Store(maxWaitingShares)
	_, err := joining.VerifyShare(node.Origin{}, "00")
	if !errors.Is(err, errs.NoLeader) || !strings.Contains(err.Error(), "waiting shares") {
		t.Errorf("one share too many: %v", err)
	}

	// A share that can be judged needs no place, so the limit cannot be used to keep a node sealed.
	sealed := openService(t)
	made, err := sealed.Init(t.Context(), node.Origin{}, InitRequest{Shares: 1, Threshold: 1})
	if err != nil {
		t.Fatal(err)
	}
	sealed.waitingShares.Store(maxWaitingShares)
	if _, err := sealed.Unseal(t.Context(), node.Origin{}, made.Shares[0].Hex()); err != nil {
		t.Errorf("unseal: %v", err)
	}
}
