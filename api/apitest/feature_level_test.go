package apitest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/raftstore/testhook"
)

// The older release of these tests is this build, held at the level before rate limits could count
// items. The next release is this build as it is.
const (
	olderLevel   = 6
	itemsLevel   = 7
	currentLevel = 11
)

func olderRelease() apitest.Option { return apitest.Limit(testhook.FeatureLevel, olderLevel) }

const tooOld = "this build is too old for the cluster"

// A cluster is upgraded node by node under load. A new feature is unavailable until the last node
// is upgraded. After that, nodes can no longer run the old build.
func TestRollingUpgrade(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	next := apitest.Binary(t)
	c := apitest.NewCluster(t, 3, olderRelease())
	root := c.Nodes[0].Root()
	load := newSDKLoad(t, c, 2)
	limit := func(n *apitest.Node, items bool) apitest.Reply {
		return n.DoRetrying("POST", "sys/quotas/rate-limit/all", root, object{"rate": 1e9, "count_items": items})
	}
	if got := levels(t, c.Nodes[0]); got["cluster"] != olderLevel || got["n1"] != olderLevel || got["n3"] != olderLevel {
		t.Errorf("levels at first: %v", got)
	}
	wantStatus(t, limit(c.Nodes[2], false), 204)
	upgrade := func(n *apitest.Node, to string) {
		n.Stop()
		n.RunWith(to)
		n.Start()
		c.Unseal(n)
		c.Settle()
		load.awaitCalls(30)
	}
	for i, n := range c.Nodes[:2] {
		upgrade(n, next)
		old := c.Nodes[i+1]
		for _, upgraded := range c.Nodes[:i+1] {
			r := wantError(t, limit(upgraded, true), 400, "cluster_level")
			wantText(t, r, fmt.Sprintf("feature level %d of the cluster, which is at %d", itemsLevel, olderLevel))
			wantText(t, r, "node "+old.ID()+" (version ")
		}
		wantStatus(t, limit(old, false), 204) // a node with the old build can still set a rate limit
	}
	// Transfer leadership to a node with the old build, then to one with the new build. Each new
	// leader must learn which feature levels the other nodes support.
	for _, n := range []*apitest.Node{c.Nodes[2], c.Nodes[0]} {
		c.TransferTo(n)
		load.awaitCalls(30)
		wantError(t, limit(c.Nodes[1], true), 400, "cluster_level")
	}
	if got := levels(t, c.Nodes[2]); got["cluster"] != olderLevel || got["n1"] != currentLevel || got["n3"] != olderLevel {
		t.Errorf("levels of a mixed cluster: %v", got)
	}
	upgrade(c.Nodes[2], next)
	c.Eventually("the level rises", func() bool { return levels(t, c.Nodes[1])["cluster"] == currentLevel })
	for _, n := range c.Nodes {
		wantStatus(t, limit(n, true), 204)
	}
	load.awaitCalls(30)
	load.finish()
	sameDigest(t, c)

	// Members cannot be downgraded, and nodes with the old build cannot join.
	back := c.Nodes[2]
	back.Stop()
	back.RunWith("")
	if said := back.StartRefused(); !strings.Contains(said, tooOld) || !strings.Contains(said, fmt.Sprint("feature level ", currentLevel)) {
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
	wantText(t, wantError(t, requestJoin(stranger, leader, token), 400, "cluster_level"), fmt.Sprint("node n4 knows levels up to ", olderLevel))
	stranger.Stop()
	stranger.RunWith(next)
	stranger.Start()
	wantStatus(t, requestJoin(stranger, leader, token), 200) // the failed attempt did not use up the join token
	c.Admitted(stranger)
	c.Settle()
}

// A standalone node raises its feature level as soon as it is upgraded, and the older build then
// refuses to start. Such a node has no membership file, so the older build must find the level in
// the raft log.
func TestStandaloneNodeUpgrade(t *testing.T) {
	skipIfShort(t, needsBuild)
	t.Parallel()
	next := apitest.Binary(t)
	n := apitest.New(t, olderRelease())
	wantStatus(t, n.Post("sys/quotas/rate-limit/all", n.Root(), object{"rate": 1e9}), 204)
	n.Stop()
	n.RunWith(next)
	n.Start()
	n.Unseal()
	// This request needs the new feature level, and waits until the node has raised it.
	wantStatus(t, n.Post("sys/quotas/rate-limit/all", n.Root(), object{"rate": 1e8, "count_items": true}), 204)
	if h := n.Get("sys/health", ""); number(t, h, "feature_level") != currentLevel {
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
	if got := number(t, n.Get("sys/quotas/rate-limit/all", n.Root()), "data", "rate"); got != 1e8 {
		t.Errorf("a rate of %d", got)
	}
}

// levels returns the feature levels by node ID, and the cluster's level under "cluster".
func levels(t *testing.T, n *apitest.Node) map[string]int64 {
	t.Helper()
	r := wantStatus(t, n.DoRetrying("GET", "sys/storage/raft/configuration", n.Root(), nil), 200)
	out := map[string]int64{"cluster": number(t, r, "data", "config", "feature_level")}
	servers, _ := r.At("data", "config", "servers").([]any)
	for _, s := range servers {
		m, _ := s.(map[string]any)
		out[m["node_id"].(string)] = number(t, apitest.Reply{Body: mustJSON(t, m)}, "feature_level")
	}
	return out
}

// sameDigest waits until all nodes reach the same index and checks that their state digests match.
func sameDigest(t *testing.T, c *apitest.Cluster) {
	t.Helper()
	c.Eventually("all nodes are at one index with one digest", func() bool {
		seen := map[string]bool{}
		servers, _ := c.Leader().Get("sys/storage/raft/configuration?digest=true", c.Nodes[0].Root()).At("data", "config", "servers").([]any)
		index := map[any]bool{}
		for _, s := range servers {
			m, _ := s.(map[string]any)
			index[m["state_index"].(interface{ String() string }).String()] = true
			digest, _ := m["digest"].(string)
			seen[digest] = true
		}
		if len(index) == 1 && len(seen) > 1 {
			t.Fatalf("at one index the states differ: %v", servers)
		}
		return len(servers) == len(c.Nodes) && len(index) == 1 && len(seen) == 1 && !seen[""]
	})
}
