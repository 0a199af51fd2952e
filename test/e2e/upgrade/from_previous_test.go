//go:build slow

package upgrade_test

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func TestRollingUpgradeFromPreviousRelease(t *testing.T) {
	t.Parallel()
	rollingUpgrade{from: apitest.Commit(apitest.PreviousRelease)}.run(t)
}

// rollingUpgrade upgrades a cluster node by node, under load. Nothing that the cluster acknowledged may be lost.
type rollingUpgrade struct {
	from *apitest.Release

	// These optional steps test the features that the old release lacks.
	whileMixed  func(upgraded *apitest.Node) // runs after a node's upgrade, while an old node remains
	atNextLevel func(n *apitest.Node)        // runs once the feature level has risen
}

// run returns the upgraded cluster, after one of its nodes has replayed a log with entries of both releases.
func (u rollingUpgrade) run(t *testing.T) *apitest.Cluster {
	c := apitest.NewCluster(t, 3, apitest.Runs(u.from.Path(t)))
	first := c.Nodes[0]
	results := newKeptResults(t, c)

	load := fixture.NewSDKLoad(t, c, 1)
	w := &everyWrite{t: t, c: c, routes: fixture.WriteRoutes(), hasMounts: true}
	for i, n := range c.Nodes {
		restartWithBinary(c, n, "")

		if oldNodeRemains := i < 2; oldNodeRemains {
			w.under(c.Nodes[1]) // it leads once before its upgrade, and once after
			if u.whileMixed != nil {
				u.whileMixed(n)
			}
		}
		results.addAndCheck()
	}

	c.Eventually("the cluster is at the current level", func() bool {
		return fixture.FeatureLevels(t, first)["cluster"] == fixture.CurrentLevel
	})
	if u.atNextLevel != nil {
		u.atNextLevel(first)
	}
	load.AwaitCalls(30)
	load.Finish()

	first.Restart()
	c.Unseal(first)
	c.Settle()
	results.addAndCheck()
	fixture.WantLogsWhole(t, c.Nodes[1], 3)
	fixture.SameDigest(t, c)
	return c
}
