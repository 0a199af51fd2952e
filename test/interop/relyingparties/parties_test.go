//go:build slow

package relyingparties

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"reflect"
	"strings"
	"testing"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/kube"
	"github.com/signet-kms/signet/test/harness/poll"
)

// Unmodified relying parties know the issuer only by its URL, and have the settings that
// docs/oauth/relying-parties.md gives. The subtests run in turn, since they count the balancer's requests.
func TestRelyingParties(t *testing.T) {
	t.Parallel()
	s := startSite(t)
	t.Run("oauth2-proxy", s.testOAuth2Proxy)
	t.Run("go-oidc", s.testGoOIDC)
	t.Run("JavaScript", s.testJavaScript)
	t.Run("Authlib", s.testAuthlib)
	t.Run("change to RS256", s.testChangeOfAlgorithm) // last, because it changes the issuer
}

func (s *site) testAuthlib(t *testing.T) {
	const python = "/usr/bin/python3" // the one that Debian's packages are for
	if exec.Command(python, "-c", "import authlib, requests").Run() != nil {
		t.Skip("python3-authlib or python3-requests is not installed")
	}
	readFile(t, "testdata/authlib_login.py") // the test cache tracks only the files that this process reads
	secret := register(s.node, "python-app", object{"redirect_uris": []string{callback}})
	s.runScript(t, "testdata", python, "authlib_login.py", object{"id": "python-app", "secret": secret})
}

// startOAuth2Proxy returns the URL of an oauth2-proxy whose application responds with the request's headers.
func (s *site) startOAuth2Proxy(t *testing.T, name string, flags ...string) string {
	program, address := tool(t, "oauth2-proxy"), daemon.AddressForTest(t)
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _ = json.NewEncoder(w).Encode(r.Header) }))
	t.Cleanup(app.Close)
	redirect := "http://" + address + "/oauth2/callback"
	secret := register(s.node, name, object{"redirect_uris": []string{redirect}})
	serve(t, "oauth2-proxy", address, nil, program, append(flags,
		"--provider=oidc", "--oidc-issuer-url="+s.issuer, "--client-id="+name, "--client-secret-file="+writeFile(t, t.TempDir(), "secret", secret),
		"--redirect-url="+redirect, "--code-challenge-method=S256", "--insecure-oidc-skip-nonce=false", "--email-domain=example.com",
		"--cookie-refresh=1s", "--cookie-secret="+rand.Text()[:24]+"-signet!", "--upstream="+app.URL,
		// For the test alone:
		"--http-address="+address, "--cookie-secure=false", "--provider-ca-file="+s.caFile, "--pass-access-token")...)
	return "http://" + address + "/"
}

// logInAtProxy returns the response of oauth2-proxy's callback, which is a redirect if it accepts the login.
func (s *site) logInAtProxy(v visitor, home string) response {
	v.t.Helper()
	return v.do("GET", s.logIn(v, v.do("GET", home+"oauth2/start", "").Header.Get("Location")).String(), "")
}

func (s *site) testOAuth2Proxy(t *testing.T) {
	v, home := newVisitor(t, s.front.Client().Transport), s.startOAuth2Proxy(t, "wiki")
	s.balancer.take()
	if r := s.logInAtProxy(v, home); r.StatusCode != http.StatusFound {
		t.Fatalf("the callback answers %s: %s", r.Status, r.text)
	}
	tokens := map[string]bool{}
	poll.Eventually(t, "it has refreshed twice", func() bool {
		r, seen := v.do("GET", home, ""), http.Header{}
		if json.Unmarshal([]byte(r.text), &seen) != nil || seen.Get("X-Forwarded-User") != "user:alice" ||
			seen.Get("X-Forwarded-Email") != "alice@example.com" || seen.Get("X-Forwarded-Preferred-Username") != "alice" {
			t.Fatalf("the application answers %s: %s", r.Status, r.text)
		}
		tokens[seen.Get("X-Forwarded-Access-Token")] = true
		return len(tokens) == 3
	})
	if s.balancer.take()["userinfo"] == nil { // it looks there for groups, which the ID token lacks
		t.Error("it has not read UserInfo")
	}

	s.node.Must("jwt/revoke/acme", object{"sub": "user:alice", "client_id": "wiki"})
	poll.Eventually(t, "it has noticed the withdrawal", func() bool { return v.do("GET", home, "").StatusCode == http.StatusForbidden })
}

// goParty is a relying party made of go-oidc and x/oauth2.
type goParty struct {
	t        *testing.T
	ctx      context.Context
	provider *oidc.Provider
	config   oauth2.Config
}

func (s *site) newGoParty(t *testing.T, name string) *goParty {
	secret := register(s.node, name, object{"redirect_uris": []string{callback}})
	ctx := oidc.ClientContext(t.Context(), s.front.Client())
	provider, err := oidc.NewProvider(ctx, s.issuer)
	must(t, err)
	return &goParty{t, ctx, provider, oauth2.Config{
		ClientID: name, ClientSecret: secret, RedirectURL: callback, Endpoint: provider.Endpoint(), Scopes: []string{oidc.ScopeOpenID, "profile", "email"},
	}}
}

func (p *goParty) logIn(s *site, nonce string) *oauth2.Token {
	p.t.Helper()
	verifier := oauth2.GenerateVerifier()
	back := s.logIn(newVisitor(p.t, s.front.Client().Transport), p.config.AuthCodeURL(rand.Text(), oidc.Nonce(nonce), oauth2.S256ChallengeOption(verifier)))
	token, err := p.config.Exchange(p.ctx, back.Query().Get("code"), oauth2.VerifierOption(verifier))
	must(p.t, err)
	return token
}

func (p *goParty) refresh(old *oauth2.Token) *oauth2.Token {
	p.t.Helper()
	token, err := p.config.TokenSource(p.ctx, &oauth2.Token{RefreshToken: old.RefreshToken}).Token()
	must(p.t, err)
	return token
}

func (s *site) testGoOIDC(t *testing.T) {
	p := s.newGoParty(t, "go-app")
	verifier := p.provider.Verifier(&oidc.Config{ClientID: "go-app"})
	check := func(token *oauth2.Token, nonce string) (claims object) {
		t.Helper()
		id, err := verifier.Verify(p.ctx, idTokenOf(token))
		must(t, err)
		must(t, id.Claims(&claims))
		if id.Subject != "user:alice" || id.Nonce != nonce || claims["name"] != "alice" || claims["sid"] == nil || claims["auth_time"] == nil {
			t.Errorf("the ID token has %v", claims)
		}
		user, err := p.provider.UserInfo(p.ctx, oauth2.StaticTokenSource(token))
		if must(t, err); user.Subject != id.Subject || user.Email != "alice@example.com" || !user.EmailVerified {
			t.Errorf("UserInfo: %+v", user)
		}
		return claims
	}
	token := p.logIn(s, "n-1")
	first, second := check(token, "n-1"), check(p.refresh(token), "")
	if first["auth_time"] != second["auth_time"] || first["sid"] != second["sid"] {
		t.Errorf("a refresh changes %v to %v", first, second)
	}
	if _, err := p.provider.Verifier(&oidc.Config{ClientID: "wiki"}).Verify(p.ctx, idTokenOf(token)); err == nil {
		t.Error("another client accepts the ID token")
	}
	if _, err := p.provider.UserInfo(p.ctx, oauth2.StaticTokenSource(&oauth2.Token{AccessToken: idTokenOf(token)})); err == nil {
		t.Error("UserInfo accepts the ID token")
	}
}

func (s *site) testChangeOfAlgorithm(t *testing.T) {
	cluster := kube.Start(t, "--oidc-issuer-url="+s.issuer, "--oidc-client-id=kubernetes", "--oidc-ca-file="+s.caFile,
		"--oidc-username-claim=email", "--oidc-groups-claim=groups", "--oidc-groups-prefix=acme:")
	review := func(idToken string) (user object) {
		out := cluster.Do(t, "POST", "/apis/authentication.k8s.io/v1/tokenreviews", object{"spec": object{"token": idToken}})
		user, _ = out["status"].(object)["user"].(object)
		return user
	}
	p := s.newGoParty(t, "kubernetes")
	before := p.logIn(s, "n-1")
	staleProxy := s.startOAuth2Proxy(t, "stale", "--show-debug-on-error", "--oidc-enabled-signing-alg=ES256", "--oidc-enabled-signing-alg=RS256")

	s.node.Must("jwt/rotate/acme", object{"alg": "RS256"})

	during, err := oidc.NewProvider(p.ctx, s.issuer) // a relying party that is restarted now
	must(t, err)
	restartedProxy := s.startOAuth2Proxy(t, "restarted")
	after := before
	poll.Eventually(t, "the issuer signs with RS256", func() bool {
		after = p.refresh(after)
		header, _ := decode(t, idTokenOf(after))
		return header["alg"] == "RS256"
	})

	poll.Eventually(t, "kube-apiserver accepts the ID token", func() bool { return review(idTokenOf(after))["username"] == "alice@example.com" })
	for name, token := range map[string]string{"an ID token with ES256": idTokenOf(before), "the access token": after.AccessToken} {
		if user := review(token); user["username"] != nil {
			t.Errorf("kube-apiserver takes %s for %v", name, user)
		}
	}
	bob := s.node.Must("jwt/grant/acme/access", object{ // the example has no groups
		"client_id": "kubernetes", "sub": "user:bob", "scope": "openid email groups", "claims": object{"email": "bob@example.com", "groups": []string{"ops"}},
	})
	if user := review(bob.Text("data", "id_token")); !reflect.DeepEqual(user["groups"], []any{"acme:ops", "system:authenticated"}) {
		t.Errorf("kube-apiserver takes bob for %v", user)
	}

	// oauth2-proxy and go-oidc read the list of algorithms only once, as docs/oauth/relying-parties.md warns.
	v := newVisitor(t, s.front.Client().Transport)
	if r := s.logInAtProxy(v, staleProxy); !strings.Contains(r.text, "unexpected signature algorithm") {
		t.Errorf("an oauth2-proxy that was started before answers %s: %s", r.Status, r.text)
	}
	if r := s.logInAtProxy(v, restartedProxy); r.StatusCode != http.StatusFound {
		t.Errorf("an oauth2-proxy that was restarted answers %s: %s", r.Status, r.text)
	}
	for _, c := range []struct {
		name     string
		provider *oidc.Provider
		algs     []string
		refusal  string
	}{
		{"started before", p.provider, nil, "unexpected signature algorithm"},
		{"started before, with both algorithms", p.provider, []string{"ES256", "RS256"}, ""},
		{"started during the rotation", during, nil, ""},
	} {
		verifier := c.provider.Verifier(&oidc.Config{ClientID: "kubernetes", SupportedSigningAlgs: c.algs})
		_, err := verifier.Verify(p.ctx, idTokenOf(before))
		must(t, err)
		if _, err = verifier.Verify(p.ctx, idTokenOf(after)); (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("go-oidc, %s: got %v, want the refusal %q", c.name, err, c.refusal)
		}
	}
}
