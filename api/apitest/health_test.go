package apitest_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/raftstore/testhook"
)

// The readiness probe passes only on a node that takes writes, and the liveness probe on every node.
func TestProbes(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	const readiness, liveness, asked = "sys/health?standbyok=true", "sys/seal-status", "sys/health?haunhealthycode=474&removedcode=530"
	c := apitest.NewCluster(t, 3, apitest.Hooked())
	notReady := func(n *apitest.Node, why string, status int) {
		t.Helper()
		c.Eventually(n.ID()+" says "+why, func() bool {
			r := n.Get(asked, "")
			return r.Status == status && r.At("standby") == true && strings.Contains(r.Text("why"), why)
		})
		wantStatus(t, n.Get(readiness, ""), 503)
		wantStatus(t, n.Get(liveness, ""), 200)
	}

	behind := c.Followers()[0]
	behind.Must("sys/seal", nil)
	behind.HoldAt(testhook.StoringEntries)
	c.Leader().Must("transit/keys/meanwhile", object{"type": "ed25519"})
	c.Unseal(behind)
	notReady(behind, "catching up", 474)
	behind.Release(testhook.StoringEntries)
	c.Settle()
	behind.Must("transit/keys/after", object{"type": "ed25519"})

	removed := c.Followers()[0]
	c.Leader().Must("sys/storage/raft/remove-peer", serverID(removed.ID()))
	notReady(removed, "removed", 530)
	removed.Stop()

	survivor, leader := c.Followers()[0], c.Leader()
	leader.Kill()
	notReady(survivor, "leader", 474)
	leader.Start()
	c.Unseal(leader)
	c.Settle()
}
