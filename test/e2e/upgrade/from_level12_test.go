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

	c := rollingUpgrade{
		from: fixture.ReleasedAtLevel12,
		whileMixed: func(n *apitest.Node) {
			r := apitest.WantError(t, n.DoRetrying("POST", config, n.Root(), publish), 400, "cluster_level")
			apitest.WantText(t, r, "n3")
		},
		atNextLevel: func(n *apitest.Node) { n.Must(config, publish) },
	}.run(t)

	for _, n := range c.Nodes {
		apitest.WantStatus(t, n.DoRetrying("GET", jwks, "", nil), 200)
	}
}
