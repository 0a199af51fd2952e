//go:build slow

package issuers_test

import (
	"fmt"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

const inactive = `{"active":false}` + "\n"

// A revoked token is rejected immediately. It stays rejected after a kill, after a restart, and
// after the node loads a raft snapshot.
func TestRevokedTokensStayRevoked(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{"max_ttl": "2h"})
	var revoked []string
	kept := fixture.IssueJWT(n, "user:0")
	check := func(when string) {
		t.Helper()
		for _, token := range revoked {
			if r := fixture.InactiveReason(t, n, token); r != "revoked" {
				t.Errorf("%s: a revoked token is %q", when, r)
			}
			if r := fixture.PostForm(n, "jwt/introspect/acme", n.Root(), url.Values{"token": {token}}); string(r.Body) != inactive {
				t.Errorf("%s: %s", when, r)
			}
		}
		if r := fixture.InactiveReason(t, n, kept); r != "" {
			t.Errorf("%s: a token that nobody revoked is %s", when, r)
		}
	}
	one, two, three := fixture.IssueJWT(n, "user:1"), fixture.IssueJWT(n, "user:2"), fixture.IssueJWT(n, "user:3")
	revoked = []string{one}
	r := n.Must("jwt/revoke/acme", object{"token": one})
	if until, err := time.Parse(time.RFC3339, r.Text("data", "kept_until")); err != nil || time.Until(until) < 15*time.Minute || r.Text("data", "effective") != "everywhere" || r.Text("data", "jti") == "" {
		t.Error(r)
	}
	check("at once")
	n.Must("jwt/revoke/acme", object{"sub": "user:2"})
	n.Kill()
	n.Start()
	n.Unseal()
	revoked = append(revoked, two)
	check("after a kill")
	if r := n.Must("jwt/revoke/acme", object{"batch_input": []object{{"token": three, "reference": "a"}, {"token": "x", "reference": "b"}}}); r.Text("data", "batch_results", "0", "reference") == "b" {
		t.Error(r)
	}
	n.Restart()
	n.Unseal()
	revoked = append(revoked, three)
	check("after a restart")
	for i := range 600 { // write enough raft entries to trigger a snapshot on shutdown
		n.Must("jwt/revoke/acme", object{"jti": "j" + strings.Repeat("x", i)})
	}
	n.Restart()
	n.Unseal()
	check("from a snapshot")
	fresh := fixture.IssueJWT(n, "user:2")
	if r := fixture.InactiveReason(t, n, fresh); r != "" {
		t.Errorf("a token issued after the revocation is %s", r)
	}
}

// A revocation does not affect other issuers, or a later issuer with the same name.
func TestRevocationsBelongToOneIssuer(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{})
	fixture.NewIssuerWithProfile(n, "other", "ES256", object{})
	token := fixture.IssueJWT(n, "user:1")
	jti := n.Must("jwt/verify/acme", object{"token": token}).Text("data", "claims", "jti")
	n.Must("jwt/revoke/other", object{"jti": jti})
	n.Must("jwt/revoke/other", object{"sub": "user:1"})
	apitest.WantError(t, n.Post("jwt/revoke/other", n.Root(), object{"token": token}), 400, "bad_request")
	if r := fixture.PostForm(n, "jwt/revocation/other", n.Root(), url.Values{"token": {token}}); r.Status != 200 {
		t.Error(r)
	}
	if r := fixture.InactiveReason(t, n, token); r != "" {
		t.Fatalf("a token is %s by another issuer's revocation", r)
	}
	n.Must("jwt/revoke/acme", object{"sub": "user:1"})
	n.Must("jwt/issuers/acme", object{"deletion_allowed": true})
	apitest.WantStatus(t, n.Do("DELETE", "jwt/issuers/acme?grace=0", n.Root(), nil), 204)
	poll.Eventually(t, "the issuer is destroyed", func() bool {
		return n.Do("PUT", "jwt/issuers/acme", n.Root(), object{"issuer": "https://acme.example"}).Status == 200
	})
	n.Must("jwt/issuers/acme/profiles/access", object{})
	if r := fixture.InactiveReason(t, n, fixture.IssueJWT(n, "user:1")); r != "" {
		t.Fatalf("a later issuer of the same name starts with revocations: %s", r)
	}
}

// A single-use token is reported active at most once, even when the node is killed during 64
// concurrent verifications.
func TestSingleUseHoldsAcrossKills(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{})
	var first, unknown int
	for round := range 4 {
		token := fixture.IssueJWT(n, "user:1")
		var active, done atomic.Int64
		var wg sync.WaitGroup
		ask := func() {
			r, err := n.Send("POST", "jwt/verify/acme", n.Root(), object{"token": token, "single_use": true})
			done.Add(1)
			switch {
			case err != nil || r.Status != 200:
			case r.At("data", "active") == true:
				active.Add(1)
			case r.Text("data", "reason") != "replayed":
				t.Error(r)
			}
		}
		for range 64 {
			wg.Go(ask)
		}
		if round > 0 {
			time.Sleep(time.Duration(round) * 3 * time.Millisecond)
			n.Kill()
		}
		wg.Wait()
		if round > 0 {
			n.Start()
			n.Unseal()
		}
		for range 3 {
			ask()
		}
		switch active.Load() {
		case 0: // no response said "active": the node was killed after it used up the token but before it replied
			unknown++
		case 1:
			first++
		default:
			t.Errorf("round %d: %d were told that the token is active", round, active.Load())
		}
		if round == 0 && active.Load() != 1 {
			t.Errorf("%d of 64 were told that the token is active", active.Load())
		}
	}
	t.Logf("%d tokens were used, of %d nobody knows", first, unknown)
}

// A whole token passed as a jti is rejected, not silently ignored, and does not reach the audit
// log.
func TestATokenInPlaceOfAJTI(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{})
	token := n.Must("jwt/sign/acme/access", object{"sub": "user:1", "aud": "a"}).Text("data", "token")
	for _, body := range []object{{"jti": token}, {"batch_input": []object{{"jti": token}}}} {
		r := n.Post("jwt/revoke/acme", n.Root(), body)
		if body["jti"] != nil {
			apitest.WantText(t, apitest.WantError(t, r, 400, "bad_request"), "'token'")
		}
		for _, rec := range fixture.Records(t, n, fixture.OfRequest(r)) {
			if rec.JTI == token {
				t.Errorf("the record of %v has the token", body)
			}
			for _, h := range rec.Hashes {
				if h.JTI == token {
					t.Error("an item of the record has the token")
				}
			}
		}
	}
}

// Revoking a subject or client ID rejects the tokens issued before the revocation, but not those
// issued after it. This must hold on every node, even if the nodes' clocks differ within the
// tolerated skew.
func TestRevocationsWhileClocksDiffer(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Clocked())
	root, leader := c.Nodes[0].Root(), c.Leader()
	fixture.NewIssuerWithProfile(leader, "acme", "ES256", object{})
	verify := func(n *apitest.Node, token string) apitest.Reply {
		return n.Must("jwt/verify/acme", object{"token": token})
	}
	sign := func(n *apitest.Node, sub string) (token string) {
		t.Helper()
		c.Eventually("a token from "+n.ID(), func() bool {
			r := n.Post("jwt/sign/acme/access", root, object{"sub": sub, "aud": "api://orders"})
			if r.Status == 200 {
				token = r.Text("data", "token")
			}
			return r.Status == 200
		})
		return token
	}
	// round issues a token on every node, runs the callback, and then revokes the tokens through
	// the leader. The argument "by" names the claim that selects the tokens: sub or client_id.
	round := func(what, by string, between func()) {
		t.Helper()
		var before []string
		for _, n := range c.Nodes {
			before = append(before, sign(n, what))
		}
		name := verify(leader, before[0]).Text("data", "claims", by)
		between()
		c.Eventually("a revocation", func() bool { return c.Leader().Post("jwt/revoke/acme", root, object{by: name}).Status == 200 })
		for _, n := range c.Nodes {
			for at, token := range before {
				if r := verify(n, token); r.Text("data", "reason") != "revoked" {
					t.Errorf("%s, by %s: %s on a token that %s issued before: %s", what, by, n.ID(), c.Nodes[at].ID(), r)
				}
			}
		}
		for _, n := range c.Nodes {
			if r := verify(leader, sign(n, what)); r.At("data", "active") != true {
				t.Errorf("%s, by %s: a token that %s issued afterwards: %s", what, by, n.ID(), r)
			}
		}
	}
	nothing := func() {}
	for _, f := range c.Followers() {
		f.SetClock(4 * time.Second)
		round(f.ID()+" is ahead of the leader", "sub", nothing)
		round(f.ID()+" is ahead of the leader", "client_id", nothing)
	}
	for _, f := range c.Followers() {
		f.SetClock(0)
	}
	leader.SetClock(4 * time.Second)
	round("the leader is ahead", "sub", nothing)
	round("the last leader was ahead", "sub", func() {
		leader.Must("sys/step-down", nil)
		c.Eventually("another one leads", func() bool { return c.Leader() != leader })
	})
}

// A credential copied from a file may come with quotes, a prefix or a byte order mark. Revocation
// must still recognise it. Otherwise the credential would silently stay valid, because revoking an
// unknown credential reports success.
func TestRevokeAcceptsCredentialsCopiedFromFiles(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{})
	n.Must("auth/approle/role/web", object{})
	roleID := n.Get("auth/approle/role/web/role-id", n.Root()).Text("data", "role_id")
	destroy := func(form, secret string) {
		t.Helper()
		n.Must("auth/approle/role/web/secret-id/destroy", object{"secret_id": fmt.Sprintf(form, secret)})
		if n.Post("auth/approle/login", "", object{"role_id": roleID, "secret_id": secret}).Status == 200 {
			t.Errorf("%q: the secret id still logs in", form)
		}
	}
	for _, form := range []string{"\ufeff%s\r\n", "%q\n", "Bearer %s", "CI_TOKEN=%s", `{"token": %q}`} {
		byClient, byOperator := fixture.IssueJWT(n, "user:1"), fixture.IssueJWT(n, "user:1")
		apitest.WantStatus(t, fixture.PostForm(n, "jwt/revocation/acme", n.Root(), url.Values{"token": {fmt.Sprintf(form, byClient)}}), 200)
		fixture.WantInactiveReason(t, n, "acme", byClient, "revoked")
		n.Post("jwt/revoke/acme", n.Root(), object{"token": fmt.Sprintf(form, byOperator)})
		fixture.WantInactiveReason(t, n, "acme", byOperator, "revoked")

		token := fixture.NewToken(t, n, n.Root(), object{"policies": "default"}).Text("auth", "client_token")
		n.Must("auth/token/revoke", object{"token": fmt.Sprintf(form, token)})
		if n.Get("auth/token/lookup-self", token).Status == 200 {
			t.Errorf("%q: the token is still accepted", form)
		}
		destroy(form, n.Must("auth/approle/role/web/secret-id", object{}).Text("data", "secret_id"))
	}
	const custom = `"quotes-are-part-of-this-one"`
	n.Must("auth/approle/role/web/custom-secret-id", object{"secret_id": custom})
	destroy("\ufeff%s\r\n", custom)

	apitest.WantWarning(t, n.Must("auth/approle/role/web/secret-id/destroy", object{"secret_id": custom}), "nothing was destroyed")
	for _, field := range []string{"jti", "sub", "client_id"} {
		apitest.WantWarning(t, n.Must("jwt/revoke/acme", object{field: "user:1\r"}), "white space")
	}
}
