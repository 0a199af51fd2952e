//go:build slow

package issuers_test

import (
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// Each subtest tries a known attack on codes and refresh tokens, and shows that the rule against it
// holds. For each, a patch in test/mutations removes that rule.
func TestAttack(t *testing.T) {
	t.Parallel()
	// These subtests share a node, one after the other. Each has users of its own.
	shared := sync.OnceValue(func() *apitest.Node {
		return guardIssuer(apitest.New(t, apitest.Durability("os"), apitest.Clocked()))
	})
	for _, attack := range []struct {
		name string
		run  func(*testing.T, *apitest.Node)
	}{
		{"code_twice", guardCodeTwice},
		{"code_wrong_verifier", guardCodeWrongVerifier},
		{"code_other_redirect", guardCodeOtherRedirect},
		{"refresh_reuse", guardRefreshReuse},
		{"refresh_as_access_token", guardRefreshAsAccessToken},
		{"refresh_scope_growth", guardRefreshScopeGrowth},
		{"token_of_other_client", guardTokenOfOtherClient},
		{"removed_role_returns", guardRemovedRoleReturns},
		{"reuse_blocks_nobody", guardReuseBlocksNobody},
		{"name_without_secret", guardNameWithoutSecret},
		{"old_backup_revives_family", guardOldBackupRevivesFamily},
		{"thief_in_step", guardThiefInStep}, // last, because it sets the clock
	} {
		t.Run(attack.name, func(t *testing.T) { attack.run(t, shared()) })
	}
	t.Run("refresh_race_two_nodes", guardRefreshRaceTwoNodes)
	t.Run("late_signature_after_end", guardLateSignatureAfterEnd)
}

// A code has no repeat rule: its second use also ends what the first one gave.
func guardCodeTwice(t *testing.T, n *apitest.Node) {
	exchange := guardExchange("shop", guardCode(t, n, t.Name()), guardRedirect, guardVerifier)
	first := exchange.granted(t, n)
	guardWantReason(t, n, "", first.access)
	exchange.refused(t, n, "invalid_grant")
	guardWantReason(t, n, "revoked", first.access)
	guardRefresh("shop", first.refresh).refused(t, n, "invalid_grant")
}

// An intercepted code is useless without its verifier, and cannot spoil the user's login.
func guardCodeWrongVerifier(t *testing.T, n *apitest.Node) {
	code := guardCode(t, n, t.Name())
	wrong := []string{strings.Repeat("a", 43), guardChallenge, guardVerifier + "a", guardVerifier[:42]}
	for _, verifier := range wrong {
		guardExchange("shop", code, guardRedirect, verifier).refused(t, n, "invalid_grant")
	}
	guardExchange("shop", code, guardRedirect, "").refused(t, n, "invalid_request")
	guardRefresh("shop", code).refused(t, n, "invalid_grant") // a refresh has no verifier
	guardRefresh("shop", "sgr."+strings.TrimPrefix(code, "sgc.")).refused(t, n, "invalid_grant")
	got := guardExchange("shop", code, guardRedirect, guardVerifier).granted(t, n)

	// Without the verifier, the used code does not count as reuse either.
	guardExchange("shop", code, guardRedirect, wrong[0]).refused(t, n, "invalid_grant")
	guardWantReason(t, n, "", got.access)
}

// A code is sent only to a registered URI, and is exchanged only with the URI that it was sent to.
func guardCodeOtherRedirect(t *testing.T, n *apitest.Node) {
	code := guardCode(t, n, t.Name())
	guardExchange("shop", code, guardOtherRedirect, guardVerifier).refused(t, n, "invalid_grant")
	for _, uri := range []string{
		guardRedirect + "/", guardRedirect + "?next=1", guardRedirect + "/../other", "https://shop.example:8443/cb", "http://shop.example/cb", "https://shop.example.test/cb",
	} {
		guardExchange("shop", code, uri, guardVerifier).refused(t, n, "invalid_grant")
		login := object{"client_id": "shop", "sub": t.Name(), "redirect_uri": uri, "code_challenge": guardChallenge}
		apitest.WantText(t, apitest.WantStatus(t, guardAsRoot("jwt/grant/acme/access", login).at(t, n), 400), "redirect_uri")
	}
	guardExchange("shop", code, guardRedirect, guardVerifier).granted(t, n)
}

// A token whose successor has been used ends its family and revokes the user's access tokens.
func guardRefreshReuse(t *testing.T, n *apitest.Node) {
	first := guardLogin("shop", t.Name()).granted(t, n)
	second := guardRefresh("shop", first.refresh).granted(t, n)
	third := guardRefresh("shop", second.refresh).granted(t, n)
	guardWantReason(t, n, "", first.access, second.access, third.access)

	stolen := guardRefresh("shop", first.refresh).at(t, n)
	apitest.WantError(t, stolen, 400, "invalid_grant")
	if !slices.ContainsFunc(fixture.Records(t, n, fixture.OfRequest(stolen)), func(r audit.Parsed) bool { return r.Fields["reason"] == "reuse" }) {
		t.Error("no audit record has the reason reuse")
	}
	guardWantReason(t, n, "revoked", first.access, second.access, third.access)
	guardRefresh("shop", third.refresh).refused(t, n, "invalid_grant")
	guardRefresh("shop", second.refresh).refused(t, n, "invalid_grant")
}

// Only the token endpoint takes a refresh token or a code, and it takes no access token.
func guardRefreshAsAccessToken(t *testing.T, n *apitest.Node) {
	got := guardLogin("shop", t.Name()).granted(t, n)
	authorize := func(token string) apitest.Reply {
		return guardRequest(func(n *apitest.Node) (apitest.Reply, error) {
			return n.Send("GET", "jwt/authorize/acme?audience=api://orders", n.Root(), nil, "Authorization", "Bearer "+token)
		}).at(t, n)
	}
	apitest.WantStatus(t, authorize(got.access), 200)
	for _, token := range []string{got.refresh, guardCode(t, n, t.Name())} {
		guardWantReason(t, n, "wrong_type", token)
		apitest.WantStatus(t, authorize(token), 401)
		if r := guardForm("introspect", url.Values{"token": {token}}, "X-Vault-Token", n.Root()).at(t, n); string(r.Body) != inactive {
			t.Errorf("introspection: %s", r)
		}
		apitest.WantError(t, n.DoRetrying("GET", "auth/token/lookup-self", token, nil), 403, "invalid_token")
	}
	guardRefresh("shop", got.access).refused(t, n, "invalid_grant")
	guardRefresh("shop", got.refresh).granted(t, n)
}

// A refresh gives no scope beyond its own login's, even after the grant has grown.
func guardRefreshScopeGrowth(t *testing.T, n *apitest.Node) {
	const read, both = "orders:read", "orders:read orders:write"
	asking := func(token, scope string) guardRequest {
		return guardForm("token", url.Values{"grant_type": {"refresh_token"}, "client_id": {"shop"}, "refresh_token": {token}, "scope": {scope}})
	}
	wantScope := func(q guardRequest, want string) guardTokens {
		t.Helper()
		got := q.granted(t, n)
		if claim := guardVerify(got.access).at(t, n).Text("data", "claims", "scope"); got.scope != want || claim != want {
			t.Fatalf("want the scope %q, got %q in the response and %q in the token", want, got.scope, claim)
		}
		return got
	}
	narrow := guardLogin("shop", t.Name()).granted(t, n)
	asking(narrow.refresh, both).refused(t, n, "invalid_scope")

	wide := guardAsRoot("jwt/grant/acme/access", object{"client_id": "shop", "sub": t.Name(), "scope": both}).granted(t, n)
	asking(narrow.refresh, both).refused(t, n, "invalid_scope")
	asking(narrow.refresh, "orders:write").refused(t, n, "invalid_scope")
	wantScope(guardRefresh("shop", narrow.refresh), read)

	// The parameter narrows one access token. The grant narrows all later ones.
	wide = wantScope(asking(wide.refresh, read), read)
	wide = wantScope(guardRefresh("shop", wide.refresh), both)
	n.Must("jwt/grant/acme", object{"client_id": "shop", "sub": t.Name(), "scope": read})
	asking(wide.refresh, "orders:write").refused(t, n, "invalid_scope")
	wide = wantScope(asking(wide.refresh, both), read)
	wantScope(guardRefresh("shop", wide.refresh), read)
}

// A client can neither use nor end another client's tokens, even of a user who has allowed both.
func guardTokenOfOtherClient(t *testing.T, n *apitest.Node) {
	guardLogin("blog", t.Name()).granted(t, n)
	code, first := guardCode(t, n, t.Name()), guardLogin("shop", t.Name()).granted(t, n)
	second := guardRefresh("shop", first.refresh).granted(t, n)
	third := guardRefresh("shop", second.refresh).granted(t, n)

	guardExchange("blog", code, guardRedirect, guardVerifier).refused(t, n, "invalid_grant")
	guardRefresh("blog", third.refresh).refused(t, n, "invalid_grant")
	guardRefresh("blog", first.refresh).refused(t, n, "invalid_grant") // from shop, this would be reuse
	for _, token := range []string{third.refresh, third.access} {
		if r := guardForm("revoke", url.Values{"client_id": {"blog"}, "token": {token}}).at(t, n); r.Text("error") != "unauthorized_client" {
			t.Errorf("revocation by another client: %s", r)
		}
	}
	guardWantReason(t, n, "", third.access)
	guardRefresh("shop", third.refresh).granted(t, n)
	guardExchange("shop", code, guardRedirect, guardVerifier).granted(t, n)
}

// Rights come from the grant, so no earlier code or refresh token brings back a removed one.
func guardRemovedRoleReturns(t *testing.T, n *apitest.Node) {
	wantRole := func(got guardTokens, role any) {
		t.Helper()
		if r := guardVerify(got.access).at(t, n); r.At("data", "claims", "role") != role || r.Text("data", "claims", "email") != "ann@shop.example" {
			t.Fatalf("want the role %v and the login's email, got %s", role, r)
		}
	}
	login := object{"client_id": "shop", "sub": t.Name(), "scope": "orders:read", "claims": object{"role": "admin", "email": "ann@shop.example"}}
	first := guardAsRoot("jwt/grant/acme/access", login).granted(t, n)
	second := guardRefresh("shop", first.refresh).granted(t, n)
	wantRole(second, "admin")
	login["redirect_uri"], login["code_challenge"] = guardRedirect, guardChallenge
	code := n.Must("jwt/grant/acme/access", login).Text("data", "code")

	n.Must("jwt/grant/acme", object{"client_id": "shop", "sub": t.Name(), "scope": "orders:read", "claims": object{}})
	wantRole(guardExchange("shop", code, guardRedirect, guardVerifier).granted(t, n), nil)
	wantRole(guardRefresh("shop", first.refresh).granted(t, n), nil) // a repeat of the turn that gave the role
	wantRole(guardRefresh("shop", second.refresh).granted(t, n), nil)
}

// Any user can cause reuse with their own tokens, so it must harm nothing but that one login.
func guardReuseBlocksNobody(t *testing.T, n *apitest.Node) {
	user := t.Name()
	otherUser, otherClient := guardLogin("shop", user+"/other").granted(t, n), guardLogin("blog", user).granted(t, n)
	otherDevice, old := guardLogin("shop", user).granted(t, n), guardLogin("shop", user).granted(t, n)
	guardRefresh("shop", guardRefresh("shop", old.refresh).granted(t, n).refresh).granted(t, n)
	guardRefresh("shop", old.refresh).refused(t, n, "invalid_grant")

	guardWantReason(t, n, "", otherUser.access, otherClient.access)
	guardRefresh("shop", otherUser.refresh).granted(t, n)
	guardRefresh("blog", otherClient.refresh).granted(t, n)

	// The user's other device loses its access token once, however often the old token comes back.
	guardWantReason(t, n, "revoked", otherDevice.access)
	otherDevice = guardRefresh("shop", otherDevice.refresh).granted(t, n)
	again := guardLogin("shop", user).granted(t, n)
	guardRefresh("shop", old.refresh).refused(t, n, "invalid_grant")
	apitest.WantStatus(t, guardForm("revoke", url.Values{"client_id": {"shop"}, "token": {old.refresh}}).at(t, n), 200)
	guardWantReason(t, n, "", otherDevice.access, again.access)
}

// A client's name is public. It authenticates no client that has a secret, even if the client's role
// stops requiring one.
func guardNameWithoutSecret(t *testing.T, n *apitest.Node) {
	n.Policy("web", `path "jwt/sign/acme/access" { capabilities = ["update"] }`)
	n.Must("identity/applications/web", object{})
	m := fixture.NewMachine(t, n, "web", object{"application": "web", "token_policies": "web"})
	client := object{"grant_types": []string{"client_credentials", "refresh_token"}, "profiles": []string{"access"}}
	n.Must("jwt/issuers/acme/clients/web", client)
	got := guardLogin("web", t.Name()).granted(t, n)
	credentials := url.Values{"grant_type": {"client_credentials"}}
	apitest.WantStatus(t, guardForm("token", credentials, fixture.BasicAuth("web", m.SecretID)...).at(t, n), 200)

	wantRefusals := func() {
		t.Helper()
		for what, q := range map[string]guardRequest{
			"the name in the form":    guardForm("token", url.Values{"grant_type": {"client_credentials"}, "client_id": {"web"}}),
			"the name in Basic":       guardForm("token", credentials, fixture.BasicAuth("web", "")...),
			"the name, a made-up one": guardForm("token", credentials, fixture.BasicAuth("web", "made-up")...),
			"the role id in Basic":    guardForm("token", credentials, fixture.BasicAuth(m.RoleID, "")...),
			"a refresh":               guardRefresh("web", got.refresh),
			"a revocation":            guardForm("revoke", url.Values{"client_id": {"web"}, "token": {got.refresh}}),
			"an introspection":        guardForm("introspect", url.Values{"client_id": {"web"}, "token": {got.access}}),
		} {
			if r := q.at(t, n); r.Status != 401 || r.Text("error") != "invalid_client" {
				t.Errorf("without the secret, %s: %s", what, r)
			}
		}
	}
	wantRefusals()
	n.Must(fixture.RolesPath+"web", object{"bind_secret_id": false, "secret_id_bound_cidrs": "127.0.0.0/8"})
	wantRefusals()
	apitest.WantText(t, apitest.WantStatus(t, guardAsRoot("jwt/issuers/acme/clients/web", client).at(t, n), 400), "must require a secret ID")
	guardWantReason(t, n, "", got.access)
}

// A restore into a running cluster brings back nothing that has ended, and logs nobody out.
func guardOldBackupRevivesFamily(t *testing.T, n *apitest.Node) {
	login := func(user string) guardTokens { return guardLogin("shop", t.Name()+"/"+user).granted(t, n) }
	turn := func(got guardTokens) guardTokens { return guardRefresh("shop", got.refresh).granted(t, n) }
	reused, signedOut, withdrawn, revoked := login("reused"), login("signed out"), login("withdrawn"), login("revoked")
	idle, busy := login("idle"), login("busy")
	exchange := guardExchange("shop", guardCode(t, n, t.Name()+"/code"), guardRedirect, guardVerifier)
	backup := fixture.SaveBackup(t, n)

	latest := turn(turn(reused))
	guardRefresh("shop", reused.refresh).refused(t, n, "invalid_grant")
	apitest.WantStatus(t, guardForm("revoke", url.Values{"client_id": {"shop"}, "token": {signedOut.refresh}}).at(t, n), 200)
	n.Must("jwt/revoke/acme", object{"sub": t.Name() + "/withdrawn", "client_id": "shop"})
	n.Must("jwt/revoke/acme", object{"sub": t.Name() + "/revoked"})
	living := []guardTokens{idle, turn(turn(busy)), login("idle"), login("new"), exchange.granted(t, n)}

	apitest.WantStatus(t, fixture.RestoreBackup(n, backup), 200)
	for _, ended := range []guardTokens{reused, latest, signedOut, withdrawn, revoked} {
		guardRefresh("shop", ended.refresh).refused(t, n, "invalid_grant")
		guardWantReason(t, n, "revoked", ended.access)
	}
	if grants := guardGrants(n, t.Name()+"/withdrawn"); len(grants) != 0 {
		t.Errorf("a withdrawn grant is back: %v", grants)
	}
	for _, got := range living {
		guardWantReason(t, n, "", got.access, turn(got).access)
	}
	// These two were unused in the backup.
	guardRefresh("shop", busy.refresh).refused(t, n, "invalid_grant")
	exchange.refused(t, n, "invalid_grant")
}

// A thief who repeats each of the user's refreshes at once looks like a second tab: the audit log
// counts the shared turns, and nothing ends. Being more than 10 seconds late is reuse.
func guardThiefInStep(t *testing.T, n *apitest.Node) {
	before := len(fixture.Records(t, n, func(audit.Parsed) bool { return true }))
	current := guardLogin("shop", t.Name()).granted(t, n)
	for range 9 {
		refresh := guardRefresh("shop", current.refresh)
		current = refresh.granted(t, n)
		if thief := refresh.granted(t, n); thief.refresh != current.refresh {
			t.Fatal("a refresh token has two successors")
		}
	}
	guardWantReason(t, n, "", current.access)
	var shared []string
	for _, r := range fixture.Records(t, n, func(audit.Parsed) bool { return true })[before:] {
		if count := r.Fields["shared_turns"]; count != "" && r.Operation == "jwt/token" {
			shared = append(shared, count)
		}
	}
	if got := strings.Join(shared, " "); got != "1 2 3 4 5 6 7 8 9" {
		t.Errorf("shared_turns in the audit log: %q", got)
	}

	stolen := guardRefresh("shop", current.refresh)
	current = stolen.granted(t, n)
	lost := guardRefresh("shop", guardLogin("shop", t.Name()+"/unlucky").granted(t, n).refresh)
	lostAnswer := lost.granted(t, n)
	n.SetClock(12 * time.Second)
	stolen.refused(t, n, "invalid_grant")
	guardWantReason(t, n, "revoked", current.access)
	guardRefresh("shop", current.refresh).refused(t, n, "invalid_grant")

	// The limit does not apply to a client that has merely lost one response.
	if lost.granted(t, n).refresh != lostAnswer.refresh {
		t.Error("a late repeat gave another refresh token")
	}
}

// The log orders two refreshes with one token. Both get the same successor, so the family neither
// forks nor ends.
func guardRefreshRaceTwoNodes(t *testing.T) {
	c := apitest.NewCluster(t, 2, apitest.Durability("os"))
	guardIssuer(c.Leader())
	for round := range 10 {
		n := c.Nodes[round%2]
		refresh := guardRefresh("shop", guardLogin("shop", t.Name()).granted(t, n).refresh)
		var replies [2]apitest.Reply
		var failures [2]error
		var wg sync.WaitGroup
		for i, node := range c.Nodes {
			wg.Go(func() { replies[i], failures[i] = refresh.retry(node) })
		}
		wg.Wait()
		a, errA := guardTokensOf(replies[0])
		b, errB := guardTokensOf(replies[1])
		apitest.NoError(t, failures[0], failures[1], errA, errB)
		if a.refresh != b.refresh || a.access == b.access {
			t.Fatalf("want one refresh token and two access tokens, got %s and %s", replies[0], replies[1])
		}
		guardWantReason(t, n, "", a.access, b.access, guardRefresh("shop", a.refresh).granted(t, n).access)
	}
}

// A refresh that is committed before a revocation yields no token, even if it signs in a second that
// the revocation no longer covers.
func guardLateSignatureAfterEnd(t *testing.T) {
	n := guardIssuer(apitest.New(t, apitest.Durability("os"), apitest.Hooked()))
	refresh := guardRefresh("shop", guardLogin("shop", t.Name()).granted(t, n).refresh)
	n.HoldAt(testhook.RefreshCommitted)

	var late apitest.Reply
	var failure error
	var wg sync.WaitGroup
	release := func() {
		n.Release(testhook.RefreshCommitted)
		wg.Wait()
	}
	defer release()
	wg.Go(func() {
		for late, failure = refresh(n); failure == nil && late.Status == 503; late, failure = refresh(n) {
			time.Sleep(50 * time.Millisecond)
		}
	})
	poll.Eventually(t, "the refresh is committed", func() bool { return n.Held(testhook.RefreshCommitted) })
	end := n.Must("jwt/revoke/acme", object{"sub": t.Name(), "client_id": "shop"})
	time.Sleep(time.Until(time.Unix(apitest.Number(t, end, "data", "issued_before"), 0)))
	release()

	apitest.NoError(t, failure)
	if late.Status != 409 || late.Text("error") != "temporarily_unavailable" {
		t.Fatalf("want the tokens withheld, got %s", late)
	}
	refresh.refused(t, n, "invalid_grant")
}
