//go:build slow

package upgrade_test

import (
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

const year = 365 * 24 * time.Hour

func TestUpgradeFromLevel12WhileTimeIsAhead(t *testing.T) {
	t.Parallel()
	upgradeWhileTimeIsAhead(t, clusterWithTimeAhead(t, feature.TimeAhead-1))
}

// A release has no test hooks, so this build leaves the wrong time in the data, and the release then takes over.
func TestUpgradeFromLevel11WhileTimeIsAhead(t *testing.T) {
	t.Parallel()
	release := releasedAtLevel11.Path(t)
	c := clusterWithTimeAhead(t, feature.TimeAhead-2)
	for _, n := range c.Nodes {
		restartWithBinary(c, n, release)
	}

	upgradeWhileTimeIsAhead(t, c)
}

// clusterWithTimeAhead returns two nodes that are held at a feature level, and whose time is a year ahead.
func clusterWithTimeAhead(t *testing.T, level uint64) *apitest.Cluster {
	t.Helper()
	c := apitest.NewCluster(t, 2, apitest.Clocked(), apitest.Limit(testhook.FeatureLevel, int64(level)))
	fixture.NewIssuerWithProfile(c.Leader(), "acme", "ES256", object{"ttl": "1h"})
	fixture.PutTimeAhead(c, year)
	return c
}

func restartWithBinary(c *apitest.Cluster, n *apitest.Node, binary string) {
	n.RunWith(binary)
	n.Restart()
	c.Unseal(n)
	c.Settle()
}

// upgradeWhileTimeIsAhead upgrades one node after the other, and checks that JWTs are issued only after the last.
func upgradeWhileTimeIsAhead(t *testing.T, c *apitest.Cluster) {
	const advice = "feature level 13"
	first, last := c.Nodes[0], c.Nodes[1]

	restartWithBinary(c, first, apitest.Binary(t))
	for _, leader := range []*apitest.Node{last, first} {
		c.TransferTo(leader)
		rejected := first.DoRetrying("POST", "jwt/sign/acme/access", first.Root(), object{"sub": "ann", "aud": "api"})
		apitest.WantError(t, rejected, 400, "cluster_level")
		apitest.WantText(t, rejected, "ahead of the clock")
		if warning := fixture.WantTimeAhead(t, first, year); !strings.Contains(warning, advice) {
			t.Errorf("while %s leads, the warning lacks %q: %q", leader.ID(), advice, warning)
		}
	}
	token := first.Must("auth/token/create", object{"policies": "default", "ttl": "1h"}).Text("auth", "client_token")

	restartWithBinary(c, last, apitest.Binary(t))
	for _, n := range c.Nodes {
		c.Eventually("the level rises on "+n.ID(), func() bool {
			level := apitest.Number(t, n.Get("sys/health?standbyok=true", ""), "feature_level")
			return level >= int64(feature.TimeAhead)
		})
	}

	for _, n := range c.Nodes {
		jwt := fixture.IssueJWT(n, "ann")
		fixture.WantDatedNow(t, jwt)
		fixture.WantInactiveReason(t, first, "acme", jwt, "")
		apitest.WantStatus(t, n.DoRetrying("GET", "auth/token/lookup-self", token, nil), 200)
		if warning := fixture.WantTimeAhead(t, n, year); strings.Contains(warning, advice) {
			t.Errorf("%s still asks for an upgrade: %q", n.ID(), warning)
		}
	}
	fixture.SameDigest(t, c)
}
