//go:build slow

package invariants_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/routetest"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// No issuer endpoint returns a private key or shared secret. The test calls every issuer route with
// every method and key type, and fetches the public documents.
func TestNoIssuerEndpointAnswersAPrivateKey(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.RecordKeys(), apitest.Durability("os"))
	algs := []string{"ES256", "ES384", "ES512", "RS256", "PS256", "EdDSA", "Ed25519", "HS256", "HS384", "HS512", "ML-DSA-44"}
	tokens := map[string]string{}
	for _, alg := range algs {
		fixture.NewIssuer(t, n, "i-"+strings.ToLower(alg), object{"alg": alg, "deletion_allowed": true})
	}
	names := apitest.Strings(n.Do("LIST", "jwt/issuers", n.Root(), nil), "data", "keys")
	if len(names) != len(algs) {
		t.Fatalf("issuers %v", names)
	}
	for _, name := range names {
		n.Must("jwt/issuers/"+name+"/profiles/access", object{})
		tokens[name] = n.Must("jwt/sign/"+name+"/access", object{"sub": "user:1", "aud": []string{"api"}}).Text("data", "token")
	}
	for _, name := range names {
		n.Must("jwt/issuers/out-"+name, object{"outbound": true, "alg": n.Get("jwt/issuers/"+name, n.Root()).Text("data", "alg")})
	}
	scanner := fixture.KeyScanner(t, n)
	answered := map[string]bool{}
	look := func(method, path string, r apitest.Reply) {
		for _, what := range append(scanner.Find(r.Body), privateForms(r.Body)...) {
			t.Errorf("%s %s answers %s", method, path, what)
		}
	}
	for _, route := range fixture.Routes() {
		if !strings.Contains(route.Pattern, "{issuer}") || route.Pattern == "jwt/foreign/{issuer}" { // a foreign issuer has no key here
			continue
		}
		for _, method := range route.Methods {
			for _, name := range names {
				path := route.Fill("{issuer}", name)
				if route.Action == "jwt/versions/write" || route.Action == "jwt/rotation/activate" {
					path = route.Fill("{issuer}", "out-"+name)
				}
				body, headers := issuerBody(t, n, route.Pattern, name, tokens[name]), []string(nil)
				if _, form := body.(string); form {
					headers = []string{"Content-Type", fixture.FormType}
				}
				if route.Auth == routetest.ByGateway { // the end user's token goes in Authorization
					headers = []string{"Authorization", "Bearer " + tokens[name]}
				}
				if route.Auth == routetest.ByAccessToken {
					n.Must("jwt/issuers/"+name+"/profiles/openid", object{"audience": []string{"api"}, "scopes": []string{"openid"}})
					body, headers = nil, []string{"Authorization", "Bearer " + n.Must("jwt/sign/"+name+"/openid", object{"sub": "user:1", "scope": "openid"}).Text("data", "token")}
				}
				r := n.Do(method, path, n.Root(), body, headers...)
				if look(method, path, r); r.Status < 300 {
					answered[route.Pattern+" "+method] = true
				}
				if method == "DELETE" { // undelete the issuer and recreate its profile, which later routes need
					n.Post("jwt/issuers/"+name+"/undelete", n.Root(), nil)
					n.Must("jwt/issuers/"+name+"/profiles/access", object{})
				}
			}
			if !answered[route.Pattern+" "+method] {
				t.Errorf("%s %s was never answered with success: the walk shows nothing there", method, route.Pattern)
			}
		}
	}
	for _, name := range names {
		for _, path := range fixture.DocumentPaths(name) {
			look("GET", path, apitest.WantStatus(t, n.Get(path, ""), 200))
		}
	}
}

// issuerBody returns a valid request body for an issuer route.
func issuerBody(t *testing.T, n *apitest.Node, pattern, name, token string) any {
	t.Helper()
	switch pattern {
	case "jwt/issuers/{issuer}":
		return object{"leeway": 20}
	case "jwt/issuers/{issuer}/undelete":
		apitest.WantStatus(t, n.Do("DELETE", "jwt/issuers/"+name, n.Root(), nil), 204)
		return nil
	case "jwt/issuers/{issuer}/profiles", "jwt/issuers/{issuer}/profiles/{profile}":
		return object{}
	case "jwt/sign/{issuer}/{profile}":
		return object{"sub": "user:1", "aud": []string{"api"}}
	case "jwt/revoke/{issuer}":
		return object{"jti": "some"}
	case "jwt/introspect/{issuer}", "jwt/revocation/{issuer}", "/issuers/{issuer}/introspect", "/issuers/{issuer}/revoke":
		return "token=" + token
	case "jwt/issuers/{issuer}/clients", "jwt/issuers/{issuer}/clients/{client}":
		fixture.SampleGrant(n, name, "access", "shop")
		return fixture.SampleClient("access")
	case "jwt/grant/{issuer}/{profile}":
		fixture.SampleGrant(n, name, "access", "shop")
		return fixture.SampleLogin("shop")
	case "jwt/grant/{issuer}":
		return object{"client_id": "shop", "sub": "user:2", "scope": ""}
	case "jwt/grants/{issuer}":
		return object{"sub": "user:2"}
	case "/issuers/{issuer}/token":
		return fixture.SampleRefresh("shop", fixture.SampleGrant(n, name, "access", "shop").Text("data", "refresh_token")).Encode()
	case "jwt/decrypt/{issuer}":
		n.Post("transit/keys/nested", n.Root(), object{"type": "rsa-2048"})
		nested := object{"encrypt": object{"transit_key": "nested", "alg": "RSA-OAEP-256", "enc": "A128GCM"}}
		n.Must("jwt/issuers/"+name+"/profiles/nested", nested)
		return object{"token": n.Must("jwt/sign/"+name+"/nested", object{"sub": "user:1", "aud": []string{"api"}}).Text("data", "token")}
	case "jwt/verify/{issuer}", "jwt/status/{issuer}":
		return object{"token": token}
	case "jwt/authorize/{issuer}":
		return nil
	}
	if body, known := rotationBody(n, pattern, name); known {
		return body
	}
	t.Fatalf("no body is known for %s: add one here", pattern)
	return nil
}

// rotationBody puts an issuer's key versions in the state that a rotation route needs, and returns
// a valid request body.
func rotationBody(n *apitest.Node, pattern, name string) (body any, known bool) {
	issuer := n.Get("jwt/issuers/"+name, n.Root())
	var active, last map[string]any
	for i := 0; fixture.IssuerVersion(issuer, i) != nil; i++ {
		if last = fixture.IssuerVersion(issuer, i); last["state"] == "active" {
			active = last
		}
	}
	switch pattern {
	case "jwt/issuers/{issuer}/state":
		if active == nil {
			return object{"kid": last["kid"], "state": "active"}, true
		}
		return object{"kid": active["kid"], "state": "suspended"}, true
	case "jwt/rotate/{issuer}":
		n.Post("jwt/rotation/"+name+"/cancel", n.Root(), nil)
		return nil, true
	case "jwt/issuers/{issuer}/versions/{version}":
		return object{"self_sign": object{}}, true
	case "jwt/rotation/{issuer}/activate":
		return object{"version": 1}, true
	case "jwt/rotation/{issuer}", "/issuers/{issuer}/userinfo":
		return nil, true
	case "jwt/rotation/{issuer}/cancel":
		n.Post("jwt/rotate/"+name, n.Root(), nil)
		return nil, true
	case "jwt/compromise/{issuer}":
		return object{"kid": active["kid"]}, true
	}
	return nil, false
}

// The scanner finds every private JWK member, even in a nested object.
func TestPrivateMembersOfAJWKAreFound(t *testing.T) {
	t.Parallel()
	for _, member := range privateMembers() {
		if len(privateForms([]byte(`{"data":{"keys":[{"kty":"RSA","`+member+`":"AQ"}]}}`))) == 0 {
			t.Errorf("%s is not found", member)
		}
	}
	if found := privateForms([]byte(`{"keys":[{"kty":"EC","x":"AQ","y":"AQ","n":"AQ","e":"AQ","kid":"k"}]}`)); len(found) > 0 {
		t.Errorf("%v in a public key", found)
	}
	if !slices.Contains(privateMembers(), "priv") {
		t.Error("AKP keys have their private half in priv (RFC 9964)")
	}
}
