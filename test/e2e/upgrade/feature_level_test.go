//go:build slow

package upgrade_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func olderRelease() apitest.Option { return apitest.Limit(testhook.FeatureLevel, fixture.OlderLevel) }

const tooOld = "is too old for the cluster"

// A cluster is upgraded node by node under load. A new feature is unavailable until the last node
// is upgraded. After that, nodes can no longer run the old build.
func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	next := apitest.Binary(t)
	c := apitest.NewCluster(t, 3, olderRelease())
	root := c.Nodes[0].Root()
	load := fixture.NewSDKLoad(t, c, 2)
	limit := func(n *apitest.Node, items bool) apitest.Reply {
		return n.DoRetrying("POST", "sys/quotas/rate-limit/all", root, object{"rate": 1e9, "count_items": items})
	}
	if got := fixture.FeatureLevels(t, c.Nodes[0]); got["cluster"] != fixture.OlderLevel || got["n1"] != fixture.OlderLevel || got["n3"] != fixture.OlderLevel {
		t.Errorf("levels at first: %v", got)
	}
	apitest.WantStatus(t, limit(c.Nodes[2], false), 204)
	upgrade := func(n *apitest.Node, to string) {
		n.Stop()
		n.RunWith(to)
		n.Start()
		c.Unseal(n)
		c.Settle()
		load.AwaitCalls(30)
	}
	for i, n := range c.Nodes[:2] {
		upgrade(n, next)
		old := c.Nodes[i+1]
		for _, upgraded := range c.Nodes[:i+1] {
			r := apitest.WantError(t, limit(upgraded, true), 400, "cluster_level")
			apitest.WantText(t, r, fmt.Sprintf("feature level %d, but the cluster is at level %d", fixture.ItemsLevel, fixture.OlderLevel))
			apitest.WantText(t, r, "node "+old.ID()+" (version ")
		}
		apitest.WantStatus(t, limit(old, false), 204) // a node with the old build can still set a rate limit
	}
	// Transfer leadership to a node with the old build, then to one with the new build. Each new
	// leader must learn which feature levels the other nodes support.
	for _, n := range []*apitest.Node{c.Nodes[2], c.Nodes[0]} {
		c.TransferTo(n)
		load.AwaitCalls(30)
		apitest.WantError(t, limit(c.Nodes[1], true), 400, "cluster_level")
	}
	if got := fixture.FeatureLevels(t, c.Nodes[2]); got["cluster"] != fixture.OlderLevel || got["n1"] != fixture.CurrentLevel || got["n3"] != fixture.OlderLevel {
		t.Errorf("levels of a mixed cluster: %v", got)
	}
	upgrade(c.Nodes[2], next)
	c.Eventually("the level rises", func() bool { return fixture.FeatureLevels(t, c.Nodes[1])["cluster"] == fixture.CurrentLevel })
	for _, n := range c.Nodes {
		apitest.WantStatus(t, limit(n, true), 204)
	}
	load.AwaitCalls(30)
	load.Finish()
	fixture.SameDigest(t, c)

	// Members cannot be downgraded, and nodes with the old build cannot join.
	back := c.Nodes[2]
	back.Stop()
	back.RunWith("")
	if said := back.StartRefused(); !strings.Contains(said, tooOld) || !strings.Contains(said, fmt.Sprint("feature level ", fixture.CurrentLevel)) {
		t.Errorf("the older release, on data of the next: %s", said)
	}
	back.RunWith(next)
	back.Start()
	c.Unseal(back)
	c.Settle()
	stranger := c.Add("n4", olderRelease())
	stranger.Start()
	token := c.JoinToken("n4", true)
	leader := c.Leader()
	apitest.WantText(t, apitest.WantError(t, fixture.RequestJoin(stranger, leader, token), 400, "cluster_level"), fmt.Sprint("node n4 supports only levels up to ", fixture.OlderLevel))
	stranger.Stop()
	stranger.RunWith(next)
	stranger.Start()
	apitest.WantStatus(t, fixture.RequestJoin(stranger, leader, token), 200) // the failed attempt did not use up the join token
	c.Admitted(stranger)
	c.Settle()
}

// A standalone node raises its feature level as soon as it is upgraded, and the older build then
// refuses to start. Such a node has no membership file, so the older build must find the level in
// the raft log.
func TestStandaloneNodeUpgrade(t *testing.T) {
	t.Parallel()
	next := apitest.Binary(t)
	n := apitest.New(t, olderRelease())
	apitest.WantStatus(t, n.Post("sys/quotas/rate-limit/all", n.Root(), object{"rate": 1e9}), 204)
	n.Stop()
	n.RunWith(next)
	n.Start()
	n.Unseal()
	// This request needs the new feature level, and waits until the node has raised it.
	apitest.WantStatus(t, n.Post("sys/quotas/rate-limit/all", n.Root(), object{"rate": 1e8, "count_items": true}), 204)
	if h := n.Get("sys/health", ""); apitest.Number(t, h, "feature_level") != fixture.CurrentLevel {
		t.Errorf("health: %s", h)
	}
	n.Stop()
	n.RunWith("")
	if said := n.StartRefused(); !strings.Contains(said, tooOld) {
		t.Errorf("the older release, on data of the next: %s", said)
	}
	n.RunWith(next)
	n.Start()
	n.Unseal()
	if got := apitest.Number(t, n.Get("sys/quotas/rate-limit/all", n.Root()), "data", "rate"); got != 1e8 {
		t.Errorf("a rate of %d", got)
	}
}
