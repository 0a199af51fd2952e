package apitest_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/api/apitest/mockissuer"
)

// prepareJWTLogin enables the method of path at auth/<name>. It returns path at that mount, and a valid body.
func prepareJWTLogin(t *testing.T, n *apitest.Node, name, path string, deleting bool) (string, object) {
	t.Helper()
	typ, rest, _ := strings.Cut(strings.TrimPrefix(path, "auth/"), "/")
	n.Must("sys/auth/"+name, object{"type": typ})
	body := object{"role_type": "jwt", "user_claim": "sub", "bound_audiences": mockissuer.Audience, "bound_subject": mockissuer.Subject}
	if rest == "config" {
		issuer := mockissuer.Start(t)
		body = object{"bound_issuer": issuer.URL, "jwt_validation_pubkeys": issuer.PublicKey()}
	}
	if path = "auth/" + name + "/" + rest; deleting {
		n.Must(path, body)
	}
	return path, body
}

// enableJWTLogin mounts the method for a new issuer, with the roles "job" and "person".
func enableJWTLogin(t *testing.T, n *apitest.Node, typ, name string) *mockissuer.Issuer {
	t.Helper()
	issuer := mockissuer.Start(t)
	n.Must("sys/auth/"+name, object{"type": typ})
	n.Must("auth/"+name+"/config", issuer.Config())
	n.Must("auth/"+name+"/role/job", object{"role_type": "jwt", "user_claim": "sub", "bound_audiences": mockissuer.Audience, "bound_subject": mockissuer.Subject})
	n.Must("auth/"+name+"/role/person", object{"user_claim": "sub", "bound_subject": "alice", "allowed_redirect_uris": "http://localhost/cb"})
	return issuer
}

func allowLoopback() apitest.Option { return apitest.Settings("outbound { allow_loopback = true }") }

func TestAnyNodeFinishesAPersonsLogin(t *testing.T) {
	t.Parallel()
	skipIfShort(t, "starts a cluster")
	c := apitest.NewCluster(t, 3, allowLoopback())
	leader, followers := c.Leader(), c.Followers()
	issuer := enableJWTLogin(t, leader, "oidc", "sso")
	const nonce, callback = "the-nonce-of-the-client", "auth/sso/oidc/callback"
	secrets := []string{nonce, mockissuer.ClientSecret, "eyJ"}
	consent := func(n *apitest.Node) url.Values {
		begun := wantStatus(t, n.Post("auth/sso/oidc/auth_url", "", object{"role": "person", "redirect_uri": "http://localhost:8250/cb", "client_nonce": nonce}), 200)
		q := issuer.Authorize(begun.Text("data", "auth_url")).Query()
		secrets = append(secrets, q.Get("state"), q.Get("code"))
		q["client_nonce"], q["id_token"] = []string{nonce}, []string{""} // as Vault's CLI does
		return q
	}

	query := callback + "?" + consent(followers[0]).Encode()
	r := wantStatus(t, followers[1].Get(query, ""), 200)
	wantStatus(t, leader.Get("auth/token/lookup-self", r.Text("auth", "client_token")), 200)
	if recs := records(t, followers[1], ofRequest(r)); r.At("warnings") != nil || len(recs) == 0 || recs[0].Operation != "auth/oidc/login" || recs[0].DisplayName != "sso-alice" {
		t.Errorf("the response is %s, and the records are %+v", r, recs)
	}
	again := wantError(t, followers[0].Get(query, ""), 400, "invalid_credentials")
	eventually(t, "the refusal's record has its cause", func() bool {
		recs := records(t, followers[0], ofRequest(again))
		return len(recs) == 1 && strings.Contains(recs[0].Fields["detail"], "invalid_grant")
	})
	if got := issuer.Requests(mockissuer.TokenPath); got != 2 {
		t.Errorf("two callbacks made %d token requests", got)
	}

	q := consent(leader)
	r = wantStatus(t, followers[0].Do("POST", callback, "", object{"state": q.Get("state"), "code": q.Get("code"), "client_nonce": nonce}, wrapHeader, "60"), 200)
	if r.At("auth") != nil || r.Text("wrap_info", "token") == "" {
		t.Errorf("a wrapped callback: %s", r)
	}

	shown := leader.Get("auth/sso/config", leader.Root()).String()
	for _, n := range append(followers, leader) {
		shown += n.Log() + string(readFile(t, n.AuditLog()))
	}
	for i, secret := range secrets {
		if strings.Contains(shown, secret) {
			t.Errorf("secret %d is in a log or in the settings", i)
		}
	}
}

func TestTroubledIssuerDisturbsNobodyElse(t *testing.T) {
	t.Parallel()
	skipIfShort(t, "waits for a timeout")
	n := apitest.New(t, allowLoopback())
	n.Must("transit/keys/k", object{"type": "ed25519"})
	healthy := enableJWTLogin(t, n, "jwt", "healthy")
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
		issuer := enableJWTLogin(t, n, "jwt", mount)
		known := issuer.Token(nil)
		wantStatus(t, login(mount, known), 200)
		issuer.Rotate()
		issuer.Handle(mockissuer.JWKSPath, c.trouble)
		before, answer := issuer.Requests(mockissuer.JWKSPath), make(chan apitest.Reply, 1)
		go func() {
			r, _ := n.Send("POST", "auth/"+mount+"/login", "", object{"role": "job", "jwt": issuer.Token(nil)}) // a failure leaves the status 0
			answer <- r
		}()
		eventually(t, "the node asks for the new key", func() bool { return issuer.Requests(mockissuer.JWKSPath) > before })
		wantStatus(t, login("healthy", healthy.Token(nil)), 200)
		n.Must("transit/sign/k", object{"input": b64("hello")})
		if c.trouble == nil {
			wantStatus(t, <-answer, 200)
			wantError(t, login(mount, known), 400, "invalid_credentials")
			continue
		}
		wantStatus(t, login(mount, known), 200)
		refused := wantError(t, <-answer, 400, "invalid_credentials")
		eventually(t, "the record of an issuer that "+mount, func() bool {
			recs := records(t, n, ofRequest(refused))
			return len(recs) == 1 && recs[0].Fields["cause"] == "keys" && strings.Contains(recs[0].Fields["detail"], c.detail)
		})
		wantStatus(t, login(mount, known), 200)
	}
}

func TestIssuerOnLoopbackNeedsTheSetting(t *testing.T) {
	t.Parallel()
	n, issuer := apitest.New(t), mockissuer.Start(t)
	n.Must("sys/auth/ci", object{"type": "jwt"})
	r := wantStatus(t, n.Post("auth/ci/config", n.Root(), issuer.Config()), 400)
	if !strings.Contains(r.Errors(), "allow_loopback") || issuer.Requests(mockissuer.DiscoveryPath) != 0 {
		t.Errorf("got %s after %d requests", r, issuer.Requests(mockissuer.DiscoveryPath))
	}
}
