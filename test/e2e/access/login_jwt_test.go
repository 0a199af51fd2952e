//go:build slow

package access_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/poll"
)

func TestAnyNodeFinishesAPersonsLogin(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, fixture.AllowLoopback())
	leader, followers := c.Leader(), c.Followers()
	issuer := fixture.EnableJWTLogin(t, leader, "oidc", "sso")
	const nonce, callback = "the-nonce-of-the-client", "auth/sso/oidc/callback"
	secrets := []string{nonce, mockissuer.ClientSecret, "eyJ"}
	consent := func(n *apitest.Node) url.Values {
		begun := apitest.WantStatus(t, n.Post("auth/sso/oidc/auth_url", "", object{"role": "person", "redirect_uri": "http://localhost:8250/cb", "client_nonce": nonce}), 200)
		q := issuer.Authorize(begun.Text("data", "auth_url")).Query()
		secrets = append(secrets, q.Get("state"), q.Get("code"))
		q["client_nonce"], q["id_token"] = []string{nonce}, []string{""} // as Vault's CLI does
		return q
	}

	query := callback + "?" + consent(followers[0]).Encode()
	r := apitest.WantStatus(t, followers[1].Get(query, ""), 200)
	apitest.WantStatus(t, leader.Get("auth/token/lookup-self", r.Text("auth", "client_token")), 200)
	if recs := fixture.Records(t, followers[1], fixture.OfRequest(r)); r.At("warnings") != nil || len(recs) == 0 || recs[0].Operation != "auth/oidc/login" || recs[0].DisplayName != "sso-alice" {
		t.Errorf("the response is %s, and the records are %+v", r, recs)
	}
	again := apitest.WantError(t, followers[0].Get(query, ""), 400, "invalid_credentials")
	poll.Eventually(t, "the refusal's record has its cause", func() bool {
		recs := fixture.Records(t, followers[0], fixture.OfRequest(again))
		return len(recs) == 1 && strings.Contains(recs[0].Fields["detail"], "invalid_grant")
	})
	if got := issuer.Requests(mockissuer.TokenPath); got != 2 {
		t.Errorf("two callbacks made %d token requests", got)
	}

	q := consent(leader)
	r = apitest.WantStatus(t, followers[0].Do("POST", callback, "", object{"state": q.Get("state"), "code": q.Get("code"), "client_nonce": nonce}, fixture.WrapTTLHeader, "60"), 200)
	if r.At("auth") != nil || r.Text("wrap_info", "token") == "" {
		t.Errorf("a wrapped callback: %s", r)
	}

	shown := leader.Get("auth/sso/config", leader.Root()).String()
	for _, n := range append(followers, leader) {
		shown += n.Log() + string(fixture.ReadFile(t, n.AuditLog()))
	}
	for i, secret := range secrets {
		if strings.Contains(shown, secret) {
			t.Errorf("secret %d is in a log or in the settings", i)
		}
	}
}

func TestTroubledIssuerDisturbsNobodyElse(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, fixture.AllowLoopback())
	n.Must("transit/keys/k", object{"type": "ed25519"})
	healthy := fixture.EnableJWTLogin(t, n, "jwt", "healthy")
	login := func(mount, jwt string) apitest.Reply {
		return n.Post("auth/"+mount+"/login", "", object{"role": "job", "jwt": jwt})
	}
	for mount, c := range map[string]struct {
		trouble http.HandlerFunc
		detail  string
	}{
		"hangs":  {func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, "no complete response within 5s"},
		"floods": {func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(make([]byte, 10<<20)) }, "more than 256 KiB"},
		"redirects": {func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, healthy.URL+mockissuer.JWKSPath, http.StatusFound)
		}, "redirect"},
		"rotates": {},
	} {
		issuer := fixture.EnableJWTLogin(t, n, "jwt", mount)
		known := issuer.Token(nil)
		apitest.WantStatus(t, login(mount, known), 200)
		issuer.Rotate()
		issuer.Handle(mockissuer.JWKSPath, c.trouble)
		before, answer := issuer.Requests(mockissuer.JWKSPath), make(chan apitest.Reply, 1)
		go func() {
			r, _ := n.Send("POST", "auth/"+mount+"/login", "", object{"role": "job", "jwt": issuer.Token(nil)}) // a failure leaves the status 0
			answer <- r
		}()
		poll.Eventually(t, "the node asks for the new key", func() bool { return issuer.Requests(mockissuer.JWKSPath) > before })
		apitest.WantStatus(t, login("healthy", healthy.Token(nil)), 200)
		n.Must("transit/sign/k", object{"input": fixture.Base64("hello")})
		if c.trouble == nil {
			apitest.WantStatus(t, <-answer, 200)
			apitest.WantError(t, login(mount, known), 400, "invalid_credentials")
			continue
		}
		apitest.WantStatus(t, login(mount, known), 200)
		refused := apitest.WantError(t, <-answer, 400, "invalid_credentials")
		poll.Eventually(t, "the record of an issuer that "+mount, func() bool {
			recs := fixture.Records(t, n, fixture.OfRequest(refused))
			return len(recs) == 1 && recs[0].Fields["cause"] == "keys" && strings.Contains(recs[0].Fields["detail"], c.detail)
		})
		apitest.WantStatus(t, login(mount, known), 200)
	}
}

func TestIssuerOnLoopbackNeedsTheSetting(t *testing.T) {
	t.Parallel()
	n, issuer := apitest.New(t), mockissuer.Start(t)
	n.Must("sys/auth/ci", object{"type": "jwt"})
	r := apitest.WantStatus(t, n.Post("auth/ci/config", n.Root(), issuer.Config()), 400)
	if !strings.Contains(r.Errors(), "allow_loopback") || issuer.Requests(mockissuer.DiscoveryPath) != 0 {
		t.Errorf("got %s after %d requests", r, issuer.Requests(mockissuer.DiscoveryPath))
	}
}
