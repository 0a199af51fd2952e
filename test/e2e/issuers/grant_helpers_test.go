//go:build slow

package issuers_test

import (
	"fmt"
	"net/url"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// The PKCE pair of RFC 7636, appendix B, and the redirect URIs of every client in these tests.
const (
	guardVerifier      = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"
	guardChallenge     = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
	guardRedirect      = "https://shop.example/cb"
	guardOtherRedirect = "https://shop.example/other"
)

// guardIssuer creates the issuer acme with the public clients shop and blog.
func guardIssuer(n *apitest.Node) *apitest.Node {
	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{"audience": []string{"api://orders"}, "scopes": []string{"orders:read", "orders:write"}})
	for _, name := range []string{"shop", "blog"} {
		n.Must("identity/applications/"+name, object{})
		n.Must("jwt/issuers/acme/clients/"+name, guardPublicClient())
	}
	return n
}

func guardPublicClient() object {
	return object{
		"grant_types": []string{"authorization_code", "refresh_token"}, "profiles": []string{"access"},
		"redirect_uris":              []string{guardRedirect, guardOtherRedirect},
		"token_endpoint_auth_method": "none", "dpop_bound_access_tokens": false,
	}
}

// guardRequest sends one request to a node. It may be called from any goroutine.
type guardRequest func(n *apitest.Node) (apitest.Reply, error)

// guardAsRoot returns a POST with the root token.
func guardAsRoot(path string, body object) guardRequest {
	return func(n *apitest.Node) (apitest.Reply, error) { return n.Send("POST", path, n.Root(), body) }
}

// guardForm returns a POST to an endpoint below /issuers/acme/.
func guardForm(endpoint string, form url.Values, headers ...string) guardRequest {
	headers = append([]string{"Content-Type", fixture.FormType}, headers...)
	return func(n *apitest.Node) (apitest.Reply, error) {
		return n.Send("POST", "/issuers/acme/"+endpoint, "", form.Encode(), headers...)
	}
}

func guardRefresh(client, token string) guardRequest {
	return guardForm("token", url.Values{"grant_type": {"refresh_token"}, "client_id": {client}, "refresh_token": {token}})
}

func guardExchange(client, code, redirect, verifier string) guardRequest {
	return guardForm("token", url.Values{
		"grant_type": {"authorization_code"}, "client_id": {client}, "code": {code}, "redirect_uri": {redirect}, "code_verifier": {verifier},
	})
}

func guardVerify(token string) guardRequest {
	return guardAsRoot("jwt/verify/acme", object{"token": token})
}

// guardAnswered reports whether a request got a response that a client would not retry.
func guardAnswered(r apitest.Reply, err error) bool {
	return err == nil && r.Status != 503 && r.Status != 409
}

// retry sends the request to the nodes in turn until one answers.
func (q guardRequest) retry(nodes ...*apitest.Node) (apitest.Reply, error) {
	for i, deadline := 0, time.Now().Add(time.Minute); ; i++ {
		r, err := q(nodes[i%len(nodes)])
		if guardAnswered(r, err) {
			return r, nil
		}
		if time.Now().After(deadline) {
			return r, fmt.Errorf("no answer within a minute: %s, %v", r, err)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// at is like retry, for the test's goroutine.
func (q guardRequest) at(t *testing.T, n *apitest.Node) apitest.Reply {
	t.Helper()
	r, err := q.retry(n)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// refused checks that the node answers with status 400 and an OAuth error.
func (q guardRequest) refused(t *testing.T, n *apitest.Node, oauthError string) {
	t.Helper()
	if r := q.at(t, n); r.Status != 400 || r.Text("error") != oauthError {
		t.Fatalf("want %s, got %s", oauthError, r)
	}
}

// granted checks that the node answers with tokens, which must then appear in none of its files.
func (q guardRequest) granted(t *testing.T, n *apitest.Node) guardTokens {
	t.Helper()
	r := q.at(t, n)
	got, err := guardTokensOf(r)
	if err != nil {
		t.Fatal(err)
	}
	n.TrackSecret("a refresh token", got.refresh)
	return got
}

type guardTokens struct{ access, refresh, scope string }

// guardTokensOf returns the tokens in a response of jwt/grant or of the token endpoint.
func guardTokensOf(r apitest.Reply) (guardTokens, error) {
	got := guardTokens{r.Text("access_token"), r.Text("refresh_token"), r.Text("scope")}
	if r.At("data") != nil {
		got = guardTokens{access: r.Text("data", "token"), refresh: r.Text("data", "refresh_token")}
	}
	if r.Status != 200 || got.access == "" || got.refresh == "" {
		return got, fmt.Errorf("want tokens, got %s", r)
	}
	return got, nil
}

// guardLogin returns a login that is answered with tokens.
func guardLogin(client, sub string) guardRequest {
	return guardAsRoot("jwt/grant/acme/access", object{"client_id": client, "sub": sub, "scope": "orders:read"})
}

// guardCode logs a user in at shop and returns the authorization code.
func guardCode(t *testing.T, n *apitest.Node, sub string) string {
	t.Helper()
	r := guardAsRoot("jwt/grant/acme/access", object{
		"client_id": "shop", "sub": sub, "scope": "orders:read", "redirect_uri": guardRedirect, "code_challenge": guardChallenge,
	}).at(t, n)
	code := apitest.WantStatus(t, r, 200).Text("data", "code")
	n.TrackSecret("an authorization code", code)
	return code
}

// guardWantReason checks why tokens are inactive. An empty reason means that they are active.
func guardWantReason(t *testing.T, n *apitest.Node, reason string, tokens ...string) {
	t.Helper()
	for i, token := range tokens {
		if got := fixture.InactiveReason(t, n, token); got != reason {
			t.Fatalf("token %d: want the reason %q, got %q", i+1, reason, got)
		}
	}
}

// guardGrants returns a user's grants.
func guardGrants(n *apitest.Node, sub string) (grants []object) {
	list, _ := n.Must("jwt/grants/acme", object{"sub": sub}).At("data", "grants").([]any)
	for _, g := range list {
		grants = append(grants, g.(object))
	}
	return grants
}
