//go:build slow

package keys_test

import (
	"bytes"
	"crypto"
	"crypto/elliptic"
	"crypto/x509"
	"encoding/pem"
	"net/url"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// A token that was signed before its key was imported needs no matching profile, and may have any
// typ header. Revoking such a token lasts until it expires, even if the node is killed or the
// issuer is recreated under another name.
func TestPreImportTokens(t *testing.T) {
	t.Parallel()
	n := apitest.Prepared(t)
	o := fixture.NewImporter(t, n)
	key := newEC(t, elliptic.P256())
	brought := func() object {
		return object{
			"issuer": "https://legacy.example", "deletion_allowed": true,
			"import": object{"ciphertext": o.Wrapped(key), "kid": "2024-key", "token_ttl": "720h"},
		}
	}
	n.Must("jwt/issuers/acme", brought())
	end := time.Now().Add(700 * time.Hour)
	token := func(typ, jti, sub string) string {
		return signExternallyWithType(t, typ, "ES256", "2024-key", key, object{
			"iss": "https://legacy.example", "sub": sub, "jti": jti, "iat": time.Now().Unix() - 60, "exp": end.Unix(),
		})
	}
	for _, typ := range []string{"JWT", "", "at+jwt"} {
		if reason := fixture.InactiveReason(t, n, token(typ, "x", "user:0")); reason != "" {
			t.Errorf("a token with typ %q, where there is no profile: %s", typ, reason)
		}
	}
	n.Must("jwt/issuers/acme/profiles/access", object{})
	good, one, two, three := token("", "a", "user:0"), token("JWT", "b", "user:1"), token("", "c", "user:2"), token("", "d", "user:3")
	if reason := fixture.InactiveReason(t, n, good); reason != "" {
		t.Errorf("where there is a profile: %s", reason)
	}
	for _, what := range []object{{"jti": "b", "exp": end.Unix()}, {"jti": "c"}, {"sub": "user:3"}} {
		r := n.Must("jwt/revoke/acme", what)
		if kept, err := time.Parse(time.RFC3339, r.Text("data", "kept_until")); err != nil || kept.Before(end) {
			t.Errorf("%v is active again before its end: %s", what, r)
		}
	}
	check := func(when, issuer string) {
		t.Helper()
		for text, want := range map[string]string{good: "", one: "revoked", two: "revoked", three: "revoked"} {
			if got := n.Must("jwt/verify/"+issuer, object{"token": text}).Text("data", "reason"); got != want {
				t.Errorf("%s: %q, want %q", when, got, want)
			}
		}
	}
	check("at once", "acme")
	apitest.WantStatus(t, n.Do("DELETE", "jwt/issuers/acme?grace=0", n.Root(), nil), 204)
	poll.Eventually(t, "the issuer is made again under another name", func() bool {
		return n.Post("jwt/issuers/renamed", n.Root(), brought()).Status == 200
	})
	check("under another name", "renamed")
	n.Kill()
	n.Start()
	n.Unseal()
	check("after a kill", "renamed")
}

// Deleting a profile or changing its typ does not invalidate existing tokens.
func TestATokenOutlivesItsProfile(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{"typ": "JWT"})
	token := fixture.IssueJWT(n, "user:1")
	n.Must("jwt/issuers/acme/profiles/access", object{"typ": "at+jwt"})
	if reason := fixture.InactiveReason(t, n, token); reason != "" {
		t.Errorf("its profile has another typ: %s", reason)
	}
	apitest.WantStatus(t, n.Do("DELETE", "jwt/issuers/acme/profiles/access", n.Root(), nil), 204)
	if reason := fixture.InactiveReason(t, n, token); reason != "" {
		t.Errorf("its profile is gone: %s", reason)
	}
	if r := fixture.PostForm(n, "jwt/introspect/acme", n.Root(), url.Values{"token": {token}}); r.At("active") != true {
		t.Errorf("introspection: %s", r)
	}
	if r := n.Must("jwt/verify/acme", object{"token": token, "typ": "at+jwt"}); r.Text("data", "reason") != "wrong_type" {
		t.Errorf("a typ that is asked for is not looked at: %s", r)
	}
}

// Other JWT libraries often omit kid or typ, and encode scopes, audiences and times differently.
// Verification, introspection, gateway authorization and revocation all handle such tokens.
func TestThirdPartyJWTFormats(t *testing.T) {
	t.Parallel()
	n := apitest.Prepared(t)
	o := fixture.NewImporter(t, n)
	key := fixture.NewRSA(t, 2048)
	n.Must("jwt/issuers/acme", object{"issuer": "https://legacy.example", "alg": "RS256", "import": object{"ciphertext": o.Wrapped(key)}})
	n.Must("jwt/issuers/acme/profiles/old", object{"typ": "JWT", "scopes": []string{"r", "w"}})
	n.Policy("gateway", `path "jwt/authorize/acme" { capabilities = ["update"] }`)
	gateway := fixture.NewToken(t, n, n.Root(), object{"policies": "gateway"}).Text("auth", "client_token")
	now := time.Now().Unix()
	for name, c := range map[string]struct {
		typ    string
		claims object
		scope  string
	}{
		"PyJWT":           {"JWT", object{"aud": "api", "iat": float64(now) - 0.25, "exp": float64(now) + 600.5}, ""},
		"jsonwebtoken":    {"JWT", object{"aud": []string{"x", "api"}, "iat": now, "exp": now + 600, "scope": "r w"}, "r w"},
		"golang-jwt":      {"JWT", object{"aud": []string{"api"}, "exp": now + 600, "scope": []string{"r", "w"}}, "r w"},
		"jose":            {"", object{"aud": "api", "exp": now + 600, "scp": []string{"r"}, "client_id": "web", "jti": "5f1ab6a8-40f1-4b56-8ab7-4a2b5ec7a2f0"}, "r"},
		"a media type":    {"application/jwt", object{"aud": "api", "exp": now + 600, "scp": "r w"}, "r w"},
		"an empty scope":  {"jwt", object{"aud": "api", "exp": now + 600, "scope": ""}, ""},
		"an empty string": {"JWT", object{"aud": "api", "exp": now + 600, "scope": []string{}}, ""},
	} {
		c.claims["iss"], c.claims["sub"] = "https://legacy.example", "user of "+name
		token := signExternallyWithType(t, c.typ, "RS256", "", key, c.claims)
		ask := func() (verdict string, introspected apitest.Reply, passes apitest.Reply) {
			verdict = n.Must("jwt/verify/acme", object{"token": token, "profile": "old", "typ": "JWT", "audience": "api", "scope": c.scope}).Text("data", "reason")
			return verdict, fixture.PostForm(n, "jwt/introspect/acme", n.Root(), url.Values{"token": {token}}),
				n.Do("GET", "jwt/authorize/acme?audience=api&profile=old", gateway, nil, "Authorization", "Bearer "+token)
		}
		reason, in, gate := ask()
		if reason != "" || in.At("active") != true || in.Text("scope") != c.scope || gate.Status != 200 || gate.Header.Get("X-Signet-Scope") != c.scope {
			t.Errorf("%s: %q; %s; %s %v", name, reason, in, gate, gate.Header)
		}
		if exp := apitest.Number(t, in, "exp"); exp != now+600 {
			t.Errorf("%s: exp is %d (RFC 7662, section 2.2, has whole seconds)", name, exp)
		}
		if r := n.Must("jwt/verify/acme", object{"token": token, "typ": "at+jwt"}); r.Text("data", "reason") != "wrong_type" {
			t.Errorf("%s passes for an access token: %s", name, r)
		}
		if name == "jose" { // cover both routes: revoke this token through the OAuth endpoint, the others through jwt/revoke
			apitest.WantStatus(t, fixture.PostForm(n, "jwt/revocation/acme", n.Root(), url.Values{"token": {token}}), 200)
		} else {
			n.Must("jwt/revoke/acme", object{"token": token})
		}
		if reason, in, gate = ask(); reason != "revoked" || in.At("active") != false || gate.Status != 401 {
			t.Errorf("%s, revoked: %q; %s; %s", name, reason, in, gate)
		}
	}
}

// A token without a kid header is checked only against imported keys. After a rotation, those keys
// keep verifying until their tokens have expired. A token cannot select a different key or
// algorithm.
func TestKeySelectionWithoutKID(t *testing.T) {
	t.Parallel()
	n := apitest.Prepared(t)
	o := fixture.NewImporter(t, n)
	first, second, never := fixture.NewRSA(t, 2048), fixture.NewRSA(t, 2048), fixture.NewRSA(t, 2048)
	r := n.Must("jwt/issuers/acme", object{"issuer": "https://legacy.example", "alg": "RS256", "jwks_max_age": 1, "import": object{"ciphertext": o.Wrapped(first)}})
	kid, _ := fixture.IssuerVersion(r, 0)["kid"].(string)
	n.Must("jwt/issuers/acme/profiles/access", object{})
	token := func(alg, kid string, key crypto.PrivateKey) string {
		return signExternallyWithType(t, "JWT", alg, kid, key, object{"iss": "https://legacy.example", "sub": "user:1", "exp": time.Now().Unix() + 600})
	}
	signs := func(want int64) {
		t.Helper()
		poll.Eventually(t, "the next version signs", func() bool {
			return apitest.Number(t, n.Get("jwt/issuers/acme", n.Root()), "data", "active_version") == want
		})
	}
	n.Must("jwt/rotate/acme", object{"import": object{"ciphertext": o.Wrapped(second)}})
	signs(2)
	n.Must("jwt/rotate/acme", nil)
	signs(3)
	der, err := x509.MarshalPKIXPublicKey(first.Public())
	if err != nil {
		t.Fatal(err)
	}
	public := pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})
	for what, c := range map[string]struct{ token, reason string }{
		"the first key":        {token("RS256", "", first), ""},
		"the second key":       {token("RS256", "", second), ""},
		"another key":          {token("RS256", "", never), "bad_signature"},
		"a kid of nobody":      {token("RS256", "2024-key", first), "unknown_key"},
		"the kid of the other": {token("RS256", kid, second), "bad_signature"},
		"another algorithm":    {token("PS256", "", first), "bad_signature"},
		"the public key":       {token("HS256", "", public), "bad_signature"},
		"the trimmed PEM":      {token("HS256", "", bytes.TrimSpace(public)), "bad_signature"},
		"the DER":              {token("HS256", "", der), "bad_signature"},
	} {
		if reason := fixture.InactiveReason(t, n, c.token); reason != c.reason {
			t.Errorf("%s: %q, want %q", what, reason, c.reason)
		}
	}
	n.Must("jwt/compromise/acme", object{"kid": kid})
	for key, want := range map[crypto.PrivateKey]string{first: "key_compromised", second: ""} {
		if reason := fixture.InactiveReason(t, n, token("RS256", "", key)); reason != want {
			t.Errorf("after the first key is compromised: %q, want %q", reason, want)
		}
	}
}

// Some JWT libraries put scopes in an "scp" claim. A caller may add that claim to a token that
// Signet signs, but gains no scope from it.
func TestCallerScpClaimGrantsNoScope(t *testing.T) {
	t.Parallel()
	n := apitest.Prepared(t)
	o := fixture.NewImporter(t, n)
	n.Must("jwt/issuers/acme", object{"issuer": "https://legacy.example", "import": object{"ciphertext": o.Wrapped(newEC(t, elliptic.P256()))}})
	n.Must("jwt/issuers/acme/profiles/access", object{})
	token := n.Must("jwt/sign/acme/access", object{"sub": "user:1", "aud": "api", "claims": object{"scp": []string{"admin"}}}).Text("data", "token")
	if r := n.Must("jwt/verify/acme", object{"token": token, "scope": "admin"}); r.Text("data", "reason") != "insufficient_scope" {
		t.Errorf("jwt/verify: %s", r)
	}
	if r := fixture.PostForm(n, "jwt/introspect/acme", n.Root(), url.Values{"token": {token}}); r.At("active") != true || r.At("scope") != nil {
		t.Errorf("jwt/introspect: %s", r)
	}
}

// An issuer with an imported key may keep its previous "iss" value, which is often a plain name or
// an internal URL. An issuer with a generated key needs an https URL.
func TestImportedIssuerAllowsAnyIss(t *testing.T) {
	t.Parallel()
	n := apitest.Prepared(t)
	o := fixture.NewImporter(t, n)
	for name, iss := range map[string]string{"name": "auth-service", "http": "http://Keycloak.internal:8080/realms/shop"} {
		key := newEC(t, elliptic.P256())
		apitest.WantError(t, n.Post("jwt/issuers/"+name, n.Root(), object{"issuer": iss}), 400, "bad_request")
		apitest.WantError(t, n.Post("jwt/issuers/"+name, n.Root(), object{"issuer": iss + " ", "import": object{"ciphertext": o.Wrapped(key)}}), 400, "bad_request")
		if r := n.Must("jwt/issuers/"+name, object{"issuer": iss, "import": object{"ciphertext": o.Wrapped(key)}}); r.At("data", "jwks_uri") != nil {
			t.Errorf("%s: %s", iss, r)
		}
		token := signExternallyWithType(t, "JWT", "ES256", "", key, object{"iss": iss, "sub": "user:1", "exp": time.Now().Unix() + 600})
		if r := n.Must("jwt/verify/"+name, object{"token": token}); r.At("data", "active") != true {
			t.Errorf("%s: %s", iss, r)
		}
		if r := n.Get(fixture.DocumentPaths(name)[1], ""); r.Text("issuer") != iss || r.At("jwks_uri") != nil {
			t.Errorf("%s: %s", iss, r)
		}
		n.Must("jwt/issuers/"+name, object{"jwks_uri": "https://cdn.example/keys"})
		if r := n.Get(fixture.DocumentPaths(name)[1], ""); r.Text("jwks_uri") != "https://cdn.example/keys" {
			t.Errorf("%s: %s", iss, r)
		}
	}
}
