//go:build slow

package upgrade_test

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/softhsm"
)

// releasedAtLevel11 is the 0.6.0 daemon, which supports feature level 11.
var releasedAtLevel11 = apitest.Commit("8e3577fb2e9ebcb94f19de46a3ac9fd0839547cd")

// A cluster is upgraded from 0.6.0 node by node, under load. Nothing that it acknowledged may be lost, and it adopts
// device keys only after the last node is upgraded.
func TestRollingUpgradeFromLevel11(t *testing.T) {
	t.Parallel()
	hsm := softhsm.Build(t).NewToken(t)
	hsm.Generate("signet-key", "EC:prime256v1")
	hsm.Generate("signet-issuer", "EC:prime256v1")
	adoptions := map[string]object{
		"transit/keys/release/import_version": {"device": "hsm", "device_key": "signet-key"},
		"jwt/issuers/hsm": {
			"issuer": "https://hsm.example",
			"import": object{"device": "hsm", "device_key": "signet-issuer"},
		},
	}

	c := apitest.NewCluster(t, 3, apitest.Runs(releasedAtLevel11.Path(t)))
	first := c.Nodes[0]
	results := newKeptResults(t, c)

	load := fixture.NewSDKLoad(t, c, 1)
	w := &everyWrite{t: t, c: c, routes: fixture.WriteRoutes(), hasMounts: true}
	for i, n := range c.Nodes {
		n.Stop()
		n.RunWith("")
		n.Configure(hsm.Block())
		n.Start()
		c.Unseal(n)
		c.Settle()

		if oldNodeRemains := i < 2; oldNodeRemains {
			w.under(c.Nodes[1]) // it leads once before its upgrade, and once after
			for path, body := range adoptions {
				r := apitest.WantError(t, n.DoRetrying("POST", path, n.Root(), body), 400, "cluster_level")
				apitest.WantText(t, r, "n3")
			}
		}
		results.addAndCheck()
	}

	c.Eventually("the level rises", func() bool {
		return fixture.FeatureLevels(t, first)["cluster"] == fixture.CurrentLevel
	})
	for path, body := range adoptions {
		first.Must(path, body)
	}
	first.Must("jwt/issuers/hsm/profiles/access", object{})
	load.AwaitCalls(30)
	load.Finish()

	first.Restart() // replays a log with entries of both releases
	c.Unseal(first)
	c.Settle()
	for _, n := range c.Nodes {
		c.Eventually(n.ID()+" signs with the device", func() bool {
			return n.Post("jwt/sign/hsm/access", n.Root(), object{"sub": "ann", "aud": "api"}).Status == 200
		})
		checkRoundTrip(t, n, "release", "ecdsa-p256", 2)
	}
	results.addAndCheck()
	fixture.WantLogsWhole(t, c.Nodes[1], 3)
	fixture.SameDigest(t, c)
}
