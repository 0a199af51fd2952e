//go:build slow

package upgrade_test

import (
	"maps"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/poll"
)

// wrappingDuringUpgrade checks that an upgraded node refuses wrapping before the operation has any
// effect, and refuses a policy that the old node could not parse.
func wrappingDuringUpgrade(t *testing.T, upgraded *apitest.Node) {
	t.Helper()
	refused := func(path string, body any, headers ...string) {
		t.Helper()
		poll.Eventually(t, "cluster_level at "+path, func() bool {
			return upgraded.Do("POST", path, upgraded.Root(), body, headers...).Code() == "cluster_level"
		})
	}
	refused("transit/keys/wrapped", object{"type": "ed25519"}, fixture.WrapTTLHeader, "60")
	apitest.WantStatus(t, upgraded.DoRetrying("GET", "transit/keys/wrapped", upgraded.Root(), nil), 404)
	refused("auth/approle/login", object{"role_id": "none"}, fixture.WrapTTLHeader, "60")
	refused("sys/policies/acl/wrapped", object{"policy": `path "a" { min_wrapping_ttl = 1 }`})
}

// tracesDuringUpgrade checks that old nodes answer a search that is itself traced, and that a search by trace reports
// them as missing.
func tracesDuringUpgrade(t *testing.T, upgraded *apitest.Node) {
	t.Helper()
	poll.Eventually(t, "a traced search covers all nodes", func() bool {
		r := upgraded.Do("GET", "sys/audit/search?operation=sys/init", upgraded.Root(), nil, wire.HeaderCorrelationID, "job")
		return r.Status == 200 && r.At("data", "incomplete") != true
	})

	if _, covered := fixture.SearchedIDs(t, client.AuditFilter{CorrelationID: "job"}, upgraded); !covered.Incomplete {
		t.Errorf("a search by correlation ID claims to cover the old nodes: %+v", covered)
	}
}

// A cluster at feature level 6 is upgraded node by node, under load. Every write that both builds
// support must succeed, an audit search must cover all nodes from either side, and all nodes must keep
// identical state.
func TestRollingUpgradeFromLevel6(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Runs(fixture.ReleasedAtLevel6.Path(t)))
	load := fixture.NewSDKLoad(t, c, 1)
	w := &everyWrite{t: t, c: c, routes: fixture.WriteRoutes(), hasMounts: true}
	logins := newUpgradedLogins(t, c)
	for i, n := range c.Nodes {
		if got := fixture.FeatureLevels(t, c.Nodes[2])["cluster"]; got != 6 {
			t.Errorf("with %d nodes of this build the cluster is at level %d", i, got)
		}
		n.Stop()
		n.RunWith("")
		n.Start()
		c.Unseal(n)
		c.Settle()
		if i < 2 {
			w.under(c.Nodes[1]) // it leads once before its upgrade, and once after
			logins.during(n)
			tracesDuringUpgrade(t, n)
		}
		for _, asked := range c.Nodes {
			if ids, covered := fixture.SearchedIDs(t, client.AuditFilter{Operation: "sys/init"}, asked); len(ids) == 0 || covered.Incomplete {
				t.Errorf("search at %s with %d upgraded nodes: %d records, %+v", asked.ID(), i+1, len(ids), covered)
			}
		}
	}
	c.Eventually("the level rises", func() bool { return fixture.FeatureLevels(t, c.Nodes[1])["cluster"] == fixture.CurrentLevel })
	w.under(c.Nodes[2])
	logins.after()
	load.AwaitCalls(30)
	load.Finish()
	c.Nodes[0].Restart() // replays a log with entries of both builds
	c.Unseal(c.Nodes[0])
	c.Settle()
	for _, l := range fixture.WantLogsWhole(t, c.Nodes[1], 3) {
		if l.FirstSeq != 1 || l.Adopted == 0 {
			t.Errorf("%s has not adopted the records of the release: %+v", l.NodeID, l.AuditTree)
		}
	}
	fixture.SameDigest(t, c)
}

// A cluster is upgraded from 0.4.0 node by node, under load. Every write that both
// releases support must succeed, even if the node that receives it and the leader run different
// releases. All nodes must keep identical state.
func TestRollingUpgradeFromRelease04(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Runs(fixture.ReleasedAtLevel1.Path(t)))
	load := fixture.NewSDKLoad(t, c, 1)
	w := &everyWrite{t: t, c: c, routes: fixture.WriteRoutes()}
	w.under(c.Nodes[1])
	fixture.NewIssuer(t, c.Nodes[1], "acme", nil)
	c.Nodes[1].Must("jwt/issuers/acme/profiles/access", object{})
	c.Nodes[1].Must("identity/applications/shop", nil)
	for i, n := range c.Nodes {
		if got := fixture.FeatureLevels(t, c.Nodes[2])["cluster"]; got != 1 {
			t.Errorf("with %d nodes of this release the cluster is at level %d", i, got)
		}
		n.Stop()
		n.RunWith("")
		n.Start()
		c.Unseal(n)
		c.Settle()
		if i < 2 {
			w.under(c.Nodes[i+1]) // test with a leader that has not been upgraded yet
			ceremoniesDuringUpgrade(t, n, c.Nodes[i+1])
			grantsDuringUpgrade(t, n, c.Nodes[i+1])
			wrappingDuringUpgrade(t, n)
			mountsDuringUpgrade(t, n)
			w.under(n)
			ceremoniesDuringUpgrade(t, n, c.Nodes[i+1])
			grantsDuringUpgrade(t, n, c.Nodes[i+1])
		}
		searchDuringUpgrade(t, n, c.Nodes[i+1:])
	}
	c.Eventually("the level rises", func() bool { return fixture.FeatureLevels(t, c.Nodes[1])["cluster"] == fixture.CurrentLevel })
	c.Nodes[1].Must("sys/rekey/init", object{"secret_shares": 1, "secret_threshold": 1})
	c.Eventually("the metadata names the endpoints", func() bool { return acmeMetadata(c.Nodes[1]).Text("revocation_endpoint") != "" })
	token := apitest.WantStatus(t, fixture.SampleGrant(c.Nodes[1], "acme", "access", "shop"), 200).Text("data", "refresh_token")
	c.Eventually("another node takes the refresh token", func() bool {
		return fixture.PostForm(c.Nodes[0], "/issuers/acme/token", "", fixture.SampleRefresh("shop", token)).Status == 200
	})
	w.under(c.Nodes[2])
	load.AwaitCalls(30)
	load.Finish()
	// Replay a log that contains entries from both releases.
	again := c.Nodes[0]
	again.Restart()
	c.Unseal(again)
	c.Settle()
	fixture.SameDigest(t, c)
}

// ceremoniesDuringUpgrade checks that an upgraded node refuses a rekey and names the old node, but
// creates a root token that the old node accepts.
func ceremoniesDuringUpgrade(t *testing.T, upgraded, old *apitest.Node) {
	t.Helper()
	r := upgraded.DoRetrying("PUT", "sys/rekey/init", upgraded.Root(), object{"secret_shares": 1, "secret_threshold": 1})
	apitest.WantText(t, apitest.WantError(t, r, 400, "cluster_level"), "node "+old.ID()+" (version ")
	fixture.WantRootToken(t, old, fixture.GenerateRootToken(t, upgraded, upgraded.Shares()))
}

// grantsDuringUpgrade checks that an upgraded node refuses every write that concerns grants, and
// names the old node.
func grantsDuringUpgrade(t *testing.T, upgraded, old *apitest.Node) {
	t.Helper()
	for path, body := range map[string]object{
		"jwt/issuers/acme":              {"authorization_endpoint": "https://login.example"},
		"jwt/issuers/new":               {"issuer": "https://new.example", "authorization_endpoint": "https://login.example"},
		"jwt/issuers/acme/clients/shop": fixture.SampleClient("access"),
		"jwt/grant/acme/access":         fixture.SampleLogin("shop"),
		"jwt/grant/acme":                {"client_id": "shop", "sub": "user:2", "scope": ""},
		"jwt/revoke/acme":               {"client_id": "shop", "sub": "user:2"},
	} {
		r := upgraded.DoRetrying("POST", path, upgraded.Root(), body)
		apitest.WantText(t, apitest.WantError(t, r, 400, "cluster_level"), "node "+old.ID()+" (version ")
	}
	if at := apitest.WantStatus(t, acmeMetadata(upgraded), 200).Text("revocation_endpoint"); at != "" {
		t.Errorf("the metadata names %s, which the old node does not serve", at)
	}
}

// upgradedLogins are logins with the scope openid that live through a rolling upgrade from 0.5.0.
type upgradedLogins struct {
	t      *testing.T
	c      *apitest.Cluster
	tokens []string // the newest refresh token of each
}

const upgradedProfile = "jwt/issuers/logins/profiles/access"

func newUpgradedLogins(t *testing.T, c *apitest.Cluster) *upgradedLogins {
	l, n := &upgradedLogins{t: t, c: c}, c.Nodes[0]
	fixture.NewIssuer(t, n, "logins", nil)
	n.Must(upgradedProfile, object{"scopes": []string{"openid"}})
	apitest.WantStatus(t, fixture.SampleGrant(n, "logins", "access", "portal"), 200)
	l.tokens = []string{l.login(n, nil).Text("data", "refresh_token")}
	return l
}

func (l *upgradedLogins) login(n *apitest.Node, more object) apitest.Reply {
	body := fixture.SampleLogin("portal")
	body["scope"], body["claims"] = "openid", object{"sid": "phone"}
	maps.Copy(body, more)
	return afterRevocation(func() apitest.Reply { return n.DoRetrying("POST", "jwt/grant/logins/access", n.Root(), body) })
}

func (l *upgradedLogins) token(n *apitest.Node, form url.Values) apitest.Reply {
	return afterRevocation(func() apitest.Reply {
		return n.DoRetrying("POST", "/issuers/logins/token", "", form.Encode(), "Content-Type", fixture.FormType)
	})
}

// afterRevocation repeats a request while its user's revocation is dated ahead, as it is for up to 12 seconds after a
// change of leader.
func afterRevocation(ask func() apitest.Reply) apitest.Reply {
	for end := time.Now().Add(time.Minute); ; time.Sleep(200 * time.Millisecond) {
		if r := ask(); !strings.Contains(string(r.Body), "revoked a moment ago") || time.Now().After(end) {
			return r
		}
	}
}

// refresh refreshes every login at every node.
func (l *upgradedLogins) refresh(idTokens bool) {
	for _, n := range l.c.Nodes {
		for i, token := range l.tokens {
			r := apitest.WantStatus(l.t, l.token(n, fixture.SampleRefresh("portal", token)), 200)
			if l.tokens[i] = r.Text("refresh_token"); (r.Text("id_token") != "") != idTokens {
				l.t.Errorf("%s: an ID token is due: %t", n.ID(), idTokens)
			}
		}
	}
}

// during checks that an upgraded node makes nothing that the last node, which is not upgraded, would misjudge.
func (l *upgradedLogins) during(n *apitest.Node) {
	t, old := l.t, l.c.Nodes[2]
	if r := n.Must(upgradedProfile, object{"scopes": []string{"openid"}}); !strings.Contains(string(r.Body), "no ID tokens are issued") {
		t.Errorf("no warning in %s", r)
	}
	bound := fixture.SampleClient("access")
	bound["dpop_bound_access_tokens"] = true
	apitest.WantError(t, n.DoRetrying("POST", "jwt/issuers/logins/clients/portal", n.Root(), bound), 400, "cluster_level")
	apitest.WantError(t, l.login(n, object{"claims": object{"groups": strings.Repeat("g", 2000)}}), 400, "cluster_level")

	verifier, challenge := client.NewPKCE()
	const redirect = "https://shop.example/cb"
	code := apitest.WantStatus(t, l.login(n, object{"nonce": "n", "redirect_uri": redirect, "code_challenge": challenge}), 200).Text("data", "code")
	r := l.token(old, url.Values{"grant_type": {"authorization_code"}, "client_id": {"portal"}, "code": {code}, "redirect_uri": {redirect}, "code_verifier": {verifier.Reveal()}})
	l.tokens = append(l.tokens, apitest.WantStatus(t, r, 200).Text("refresh_token"))
	l.refresh(false)

	lost := apitest.WantStatus(t, l.login(n, nil), 200)
	n.Must("jwt/revoke/logins", object{"sub": "user:2", "family": lost.Text("data", "family")})
	apitest.WantError(t, l.token(old, fixture.SampleRefresh("portal", lost.Text("data", "refresh_token"))), 400, "invalid_grant")
}

// after checks that the logins get ID tokens once their profile is written again, and that any node ends a
// login that another has just made.
func (l *upgradedLogins) after() {
	t, nodes := l.t, l.c.Nodes
	l.refresh(false)
	nodes[0].Must(upgradedProfile, object{"scopes": []string{"openid"}})
	for i, n := range nodes {
		lost := apitest.WantStatus(t, l.login(n, nil), 200).Text("data", "refresh_token")
		nodes[(i+1)%3].Must("jwt/revoke/logins", object{"sub": "user:2", "sid": "phone"})
		apitest.WantError(t, l.token(n, fixture.SampleRefresh("portal", lost)), 400, "invalid_grant")
	}
	l.refresh(true) // their sid was not stored
}

func acmeMetadata(n *apitest.Node) apitest.Reply {
	return n.DoRetrying("GET", "/issuers/acme/.well-known/openid-configuration", "", nil)
}

// searchDuringUpgrade checks that an audit search has the records of the upgraded nodes, and names
// the old ones.
func searchDuringUpgrade(t *testing.T, upgraded *apitest.Node, old []*apitest.Node) {
	t.Helper()
	ids, covered := fixture.SearchedIDs(t, client.AuditFilter{Operation: "sys/init"}, upgraded)
	got, want := map[string]string{}, map[string]string{}
	for _, n := range covered.Nodes {
		if !n.Answered {
			got[n.Node] = n.Why
		}
	}
	for _, n := range old {
		want[n.ID()] = wire.AuditNodeTooOld
	}
	if len(ids) == 0 || !maps.Equal(got, want) || covered.Incomplete != (len(old) > 0) {
		t.Errorf("search with the old nodes %v: %d records, %+v", want, len(ids), covered)
	}
}

// everyWrite sends every kind of write, through a different node in each round.
type everyWrite struct {
	t      *testing.T
	c      *apitest.Cluster
	routes []fixture.Route
	round  int
	number int

	hasMounts bool // every node supports feature level 6
}

// under makes the given node the leader, sends each write once, and compares the nodes' states.
func (w *everyWrite) under(leader *apitest.Node) {
	t, c := w.t, w.c
	t.Helper()
	c.TransferTo(leader)
	w.round++
	for i, route := range w.routes {
		if route.Pattern == "sys/migrate-seal" {
			continue // these nodes have no second seal to migrate to
		}
		if route.Pattern == "sys/audit-log/acknowledge" {
			continue // it needs a finding, and an upgrade must cause none
		}
		if route.Pattern == "jwt/foreign/{issuer}" {
			continue // these nodes may not reach an issuer on loopback
		}
		// These requests cannot be prepared below level 6; see wrappingDuringUpgrade and mountsDuringUpgrade.
		if !w.hasMounts && regexp.MustCompile(`^sys/(wrapping/|mounts/|auth/|remount|deleted-mounts/)|/set-certificate$`).MatchString(route.Pattern) {
			continue
		}
		n := c.Nodes[(i+w.round)%len(c.Nodes)]
		if regexp.MustCompile(`^auth/(jwt|oidc|kubernetes|cert)/`).MatchString(route.Pattern) && fixture.FeatureLevels(t, n)["cluster"] < 9 {
			continue // these methods cannot be enabled yet
		}
		if regexp.MustCompile(`^jwt/(foreign/|.*/versions/\{version\}$|rotation/.*/activate$)`).MatchString(route.Pattern) && fixture.FeatureLevels(t, n)["cluster"] < 10 {
			continue // there can be no foreign or outbound issuer yet
		}
		if regexp.MustCompile(`/(openpgp|approval)`).MatchString(route.Pattern) && fixture.FeatureLevels(t, n)["cluster"] < 11 {
			continue // no OpenPGP certificate or approval rule can be stored yet
		}
		for _, method := range route.Methods {
			if method == "PUT" { // the server treats PUT as POST, which is already tested
				continue
			}
			if strings.HasPrefix(route.Pattern, "sys/console/") && (method == "DELETE" || strings.HasSuffix(route.Pattern, "/renew")) && n.Get("/ui/", "").Status != 200 {
				continue // an old node cannot open the session
			}
			if strings.HasPrefix(route.Pattern, "sys/wrapping/owners/") && n.Get("sys/wrapping/owners", n.Root()).Status != 200 {
				continue // an old node cannot name an owner
			}
			w.number++
			what := method + " " + route.Pattern + " at " + n.ID() + " while " + leader.ID() + " leads"
			request := fixture.PrepareWrite(t, n, route, method, w.number)
			answer := n.DoRetrying(method, request.Path, request.Token, request.Body, request.Headers...)
			// The two tolerated codes mean that the old release lacks this write.
			if code := answer.Code(); answer.Status > 299 && code != "unsupported_path" && code != "cluster_level" {
				t.Errorf("%s: %s", what, answer)
			}
		}
	}
	w.login()
	fixture.SameDigest(t, c)
}

// login gets a three-use token through AppRole on one node and uses it once on each node. Every
// node must refuse a fourth use.
func (w *everyWrite) login() {
	t, nodes := w.t, w.c.Nodes
	t.Helper()
	first := nodes[w.round%len(nodes)]
	const role = "auth/approle/role/upgrade"
	first.Must(role, object{"token_policies": "default", "token_num_uses": len(nodes)})
	id := first.Get(role+"/role-id", first.Root()).Text("data", "role_id")
	secret := first.Must(role+"/secret-id", nil).Text("data", "secret_id")
	token := apitest.WantStatus(t, first.DoRetrying("POST", "auth/approle/login", "", object{"role_id": id, "secret_id": secret}), 200).Text("auth", "client_token")
	for _, n := range nodes {
		apitest.WantStatus(t, n.DoRetrying("GET", "auth/token/lookup-self", token, nil), 200)
	}
	for _, n := range nodes {
		apitest.WantError(t, n.DoRetrying("GET", "auth/token/lookup-self", token, nil), 403, "invalid_token")
	}
}

// mountsDuringUpgrade checks that an upgraded node changes no mount while older nodes remain.
func mountsDuringUpgrade(t *testing.T, n *apitest.Node) {
	t.Helper()
	apitest.WantError(t, n.DoRetrying("POST", "sys/mounts/team/eu", n.Root(), object{"type": "transit"}), 400, "cluster_level")
	apitest.WantError(t, n.DoRetrying("DELETE", "sys/auth/approle", n.Root(), nil), 400, "cluster_level")
	apitest.WantError(t, n.DoRetrying("POST", "sys/mounts/transit", n.Root(), object{"type": "transit"}), 400, "bad_request")
}

// releasedAtLevel10 is the last daemon that supports only feature level 10.
var releasedAtLevel10 = apitest.Commit("34060e92e7e37409a9a33647cd6ea0ad4f92c113")

// A cluster at feature level 10 is upgraded node by node, under load. Every write must succeed, the tokens
// of JWT logins at either build must renew at every node, and no audit log may get a finding.
func TestRollingUpgradeFromLevel10(t *testing.T) {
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
		return apitest.WantStatus(t, r, 200).Text("auth", "client_token")
	}
	wantRenewal := func(status int, tokens ...string) {
		t.Helper()
		for _, n := range c.Nodes {
			for _, token := range tokens {
				apitest.WantStatus(t, n.DoRetrying("POST", "auth/token/renew-self", token, nil), status)
			}
		}
	}
	admit("shop", "blog")
	old := login(first, "blog")
	var kept, removed []string

	load := fixture.NewSDKLoad(t, c, 1)
	w := &everyWrite{t: t, c: c, routes: fixture.WriteRoutes(), hasMounts: true}
	for i, n := range c.Nodes {
		if got := fixture.FeatureLevels(t, c.Nodes[2])["cluster"]; got != 10 {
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
	c.Eventually("the level rises", func() bool { return fixture.FeatureLevels(t, first)["cluster"] == fixture.CurrentLevel })
	load.AwaitCalls(30)
	load.Finish()
	admit("shop")
	first.Restart() // replays a log with entries of both builds
	c.Unseal(first)
	c.Settle()
	wantRenewal(200, kept...)
	wantRenewal(400, append(removed, old)...)
	fixture.WantLogsWhole(t, c.Nodes[1], 3)
	fixture.SameDigest(t, c)
}
