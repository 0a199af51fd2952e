package apitest_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/client/dpop"
)

// checkProofs runs a documented configuration as it stands, with jwt=1 and proof=dpop, on opaque and bound tokens.
func (g documentedGateway) checkProofs(t *testing.T, n *apitest.Node, start func(func(*gatewaySite)) *gatewayFixture) {
	n.Must("jwt/issuers/acme/profiles/outside", object{"audience": []string{"api://orders"}, "scopes": []string{"orders:read"}, "format": "opaque"})
	n.Must("identity/applications/shop", object{"policies": "shop"})
	n.Must("jwt/issuers/acme/clients/shop", object{"grant_types": []string{"refresh_token"}, "profiles": []string{"outside"}, "token_endpoint_auth_method": "none", "dpop_bound_access_tokens": true})
	n.Must("sys/policies/acl/unwrap", object{"policy": `path "jwt/unwrap/acme" { capabilities = ["update"] }`})
	gateway := newToken(t, n, n.Root(), object{"policies": []string{"gateway", "unwrap"}, "no_default_policy": true}).Text("auth", "client_token")
	key, err := dpop.GenerateProver()
	must(t, err)
	login := func(claims object) string {
		return n.Must("jwt/grant/acme/outside", object{"client_id": "shop", "sub": "user:1", "scope": "orders:read", "dpop_jkt": key.Thumbprint(), "claims": claims}).Text("data", "token")
	}
	bound := login(object{})
	holding := func(c dpop.Claims, more ...string) []string {
		c.AccessToken = bound
		proof, err := key.Prove(c)
		must(t, err)
		return append(more, "Authorization: DPoP "+bound, "DPoP: "+proof)
	}
	x := start(func(s *gatewaySite) { s.proofs, s.token = true, gateway })
	passes := func(x *gatewayFixture, what, method, path string, headers []string) *http.Response {
		t.Helper()
		r, seen := x.ask(method, path, headers...)
		if r.StatusCode != 200 || seen == nil {
			t.Fatalf("%s: status %d, challenge %q", what, r.StatusCode, r.Header.Get("WWW-Authenticate"))
		}
		jwt := strings.Join(seen["X-Signet-Token"], ",")
		if !strings.HasPrefix(jwt, "eyJ") || n.Must("jwt/verify/acme", object{"token": jwt, "allow_bound": true}).Text("data", "claims", "sub") != "user:1" {
			t.Fatalf("%s: the application got no valid JWT: %v", what, seen)
		}
		wantIdentity(t, what, seen, jwt, "user:1", "orders:read", gateway)
		if seen["Dpop"] != nil || strings.Contains(fmt.Sprint(r.Header), "eyJ") {
			t.Errorf("%s: the application saw %v, and the client %v", what, seen, r.Header)
		}
		return r
	}
	refuses := func(x *gatewayFixture, what, code, method, path string, headers []string) *http.Response {
		t.Helper()
		r, seen := x.ask(method, path, headers...)
		if challenge := r.Header.Get("WWW-Authenticate"); r.StatusCode != 401 || !strings.Contains(challenge, code) || seen != nil {
			t.Errorf("%s: status %d, challenge %q, the application saw %v", what, r.StatusCode, challenge, seen)
		}
		return r
	}
	forged := func() []string {
		return append(forgedHeaders(), "X-Forwarded-Method: forged", "X-Forwarded-Proto: forged", "X-Forwarded-Host: forged", "X-Forwarded-Uri: /forged")
	}
	orders := dpop.Claims{Method: "GET", URL: g.origin + "/orders"}

	passes(x, "opaque", "GET", "/", append(forged(), "Authorization: Bearer "+mintJWT(n, "outside", object{"scope": "orders:read"})))
	longest := mintJWT(n, "outside", object{"scope": "orders:read", "claims": object{"note": strings.Repeat("n", 4160)}})
	if passes(x, "longest", "GET", "/", []string{"Authorization: Bearer " + longest}); len(longest) != 8<<10 {
		t.Errorf("the longest token has %d bytes", len(longest))
	}
	for _, path := range []string{"/orders", "/a%2Fb/c%20d?list=true"} {
		for _, method := range []string{"GET", "DELETE"} {
			headers := holding(dpop.Claims{Method: method, URL: g.origin + path}, forged()...)
			passes(x, method+" "+path, method, path, headers)
			refuses(x, "a replay", "used before", method, path, headers)
		}
	}
	refuses(x, "no token", `Bearer realm="acme", DPoP realm="acme"`, "GET", "/", nil)
	refuses(x, "bound_sent_as_bearer", `error="invalid_token"`, "GET", "/orders", []string{"Authorization: Bearer " + bound})
	refuses(x, "no proof", "invalid_dpop_proof", "GET", "/orders", []string{"Authorization: DPoP " + bound})

	// forged_gateway_headers: a thief describes the request that a stolen proof was made for.
	for _, hop := range []string{"keep-alive", "X-Forwarded-Method, X-Forwarded-Uri"} {
		refuses(x, "another method", "htm", "DELETE", "/orders", holding(orders, "X-Forwarded-Method: GET", "Connection: "+hop))
		refuses(x, "another path", "htu", "GET", "/admin", holding(orders, "X-Forwarded-Uri: /orders", "Connection: "+hop))
	}
	elsewhere := dpop.Claims{Method: "GET", URL: strings.Replace(orders.URL, "shop.", "other.", 1)}
	refuses(x, "another host", "htu", "GET", "/orders", holding(elsewhere, "X-Forwarded-Host: other.example"))
	other := *x
	other.host = "other.example"
	if r, seen := other.ask("GET", "/orders", holding(elsewhere)...); r.StatusCode < 400 || seen != nil {
		t.Errorf("another Host: status %d", r.StatusCode)
	}

	late := orders
	late.IssuedAt = time.Now().Add(-time.Hour)
	late.Nonce = refuses(x, "a wrong clock", "use_dpop_nonce", "GET", "/orders", holding(late)).Header.Get("DPoP-Nonce")
	passes(x, "with the nonce", "GET", "/orders", holding(late))

	start(func(s *gatewaySite) { s.proofs = true }).refuses("unwrap_without_right", 403, "", "/orders", holding(orders)...)

	if g.program != "nginx" {
		return
	}
	passes(x, "X-Accel-Redirect", "GET", "/download", holding(dpop.Claims{Method: "GET", URL: g.origin + "/download"}))
	// What the page says of internal redirects.
	const proxy = "        # Each of them"
	redirected := func(location string) *gatewayFixture {
		return start(func(s *gatewaySite) {
			s.proofs, s.token, s.edits = true, gateway, []string{proxy, "try_files /none @app;\n}\nlocation @app {\n" + location + proxy}
		})
	}
	passes(redirected(""), "a redirect to a named location", "GET", "/orders", holding(orders))
	refuses(redirected("auth_request /_signet;\n"), "a second question", "used before", "GET", "/orders", holding(orders))
}
