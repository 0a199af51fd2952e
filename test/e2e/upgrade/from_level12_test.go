//go:build slow

package upgrade_test

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// A cluster is upgraded from 0.7.0 node by node, under load. Nothing that it acknowledged may be lost, and it publishes
// a key's JWKS only after the last node is upgraded.
func TestRollingUpgradeFromLevel12(t *testing.T) {
	t.Parallel()
	const config, jwks = "transit/keys/release/config", "transit/keys/release/jwks.json"
	publish := object{"public_jwks": true}

	c := apitest.NewCluster(t, 3, apitest.Runs(fixture.ReleasedAtLevel12.Path(t)))
	first := c.Nodes[0]
	results := newKeptResults(t, c)

	load := fixture.NewSDKLoad(t, c, 1)
	w := &everyWrite{t: t, c: c, routes: fixture.WriteRoutes(), hasMounts: true}
	for i, n := range c.Nodes {
		restartWithBinary(c, n, "")

		if oldNodeRemains := i < 2; oldNodeRemains {
			w.under(c.Nodes[1]) // it leads once before its upgrade, and once after
			r := apitest.WantError(t, n.DoRetrying("POST", config, n.Root(), publish), 400, "cluster_level")
			apitest.WantText(t, r, "n3")
		}
		results.addAndCheck()
	}

	c.Eventually("the level rises", func() bool {
		return fixture.FeatureLevels(t, first)["cluster"] == fixture.CurrentLevel
	})
	first.Must(config, publish)
	load.AwaitCalls(30)
	load.Finish()

	first.Restart() // replays a log with entries of both releases
	c.Unseal(first)
	c.Settle()
	for _, n := range c.Nodes {
		apitest.WantStatus(t, n.DoRetrying("GET", jwks, "", nil), 200)
	}
	results.addAndCheck()
	fixture.WantLogsWhole(t, c.Nodes[1], 3)
	fixture.SameDigest(t, c)
}
