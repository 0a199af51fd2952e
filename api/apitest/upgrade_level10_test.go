package apitest_test

import (
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/api/apitest/mockissuer"
)

// releasedAtLevel10 is the last daemon that supports only feature level 10.
var releasedAtLevel10 = apitest.Commit("34060e92e7e37409a9a33647cd6ea0ad4f92c113")

// A cluster at feature level 10 is upgraded node by node, under load. Every write must succeed, the tokens
// of JWT logins at either build must renew at every node, and no audit log may get a finding.
func TestRollingUpgradeFromLevel10(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Runs(releasedAtLevel10.Path(t)))
	first, issuer := c.Nodes[0], mockissuer.Start(t)
	first.Must("sys/auth/ci", object{"type": "jwt"})
	first.Must("auth/ci/config", object{"bound_issuer": "https://ci.example", "jwt_validation_pubkeys": []string{issuer.PublicKey()}})
	admit := func(repositories ...string) {
		first.Must("auth/ci/role/build", object{
			"role_type": "jwt", "user_claim": "sub", "bound_audiences": "signet", "bound_claims": object{"repository": repositories},
		})
	}
	login := func(n *apitest.Node, repository string) string {
		jwt := issuer.Token(mockissuer.Claims{"iss": "https://ci.example", "aud": "signet", "sub": "job", "repository": repository})
		r := n.DoRetrying("POST", "auth/ci/login", "", object{"role": "build", "jwt": jwt})
		return wantStatus(t, r, 200).Text("auth", "client_token")
	}
	wantRenewal := func(status int, tokens ...string) {
		t.Helper()
		for _, n := range c.Nodes {
			for _, token := range tokens {
				wantStatus(t, n.DoRetrying("POST", "auth/token/renew-self", token, nil), status)
			}
		}
	}
	admit("shop", "blog")
	old := login(first, "blog")
	var kept, removed []string

	load := newSDKLoad(t, c, 1)
	w := &everyWrite{t: t, c: c, routes: writeRoutes(t), hasMounts: true}
	for i, n := range c.Nodes {
		if got := levels(t, c.Nodes[2])["cluster"]; got != 10 {
			t.Errorf("with %d nodes of this build the cluster is at level %d", i, got)
		}
		n.Stop()
		n.RunWith("")
		n.Start()
		c.Unseal(n)
		c.Settle()
		if i < 2 {
			w.under(c.Nodes[1]) // it leads once before its upgrade, and once after
		}
		kept, removed = append(kept, login(n, "shop")), append(removed, login(n, "blog"))
		admit("shop", "blog")
		wantRenewal(200, old, kept[i], removed[i])
	}
	c.Eventually("the level rises", func() bool { return levels(t, first)["cluster"] == currentLevel })
	load.awaitCalls(30)
	load.finish()
	admit("shop")
	first.Restart() // replays a log with entries of both builds
	c.Unseal(first)
	c.Settle()
	wantRenewal(200, kept...)
	wantRenewal(400, append(removed, old)...)
	wantLogsWhole(t, c.Nodes[1], 3)
	sameDigest(t, c)
}
