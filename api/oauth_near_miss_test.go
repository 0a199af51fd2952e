package api

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

// mentions checks that the body or a warning header has the given text.
func (a answer) mentions(text string) answer {
	a.t.Helper()
	if all := a.Body.String() + strings.Join(a.Header().Values(wire.HeaderWarning), "\n"); !says(a.t, all, text) {
		a.t.Errorf("%d %s does not say %q", a.Code, all, text)
	}
	return a
}

func TestResourceMayBeRepeated(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"audience": []string{"a", "b", "c"}}))
	post := func(body string) answer {
		return p.send("POST", "/issuers/acme/token", body, append(basicAuth("web", p.secret), "Content-Type", formContent)...)
	}
	refresh := func() string {
		_, token := p.login(loginOf("ann").with(fields{"client_id": "web", "aud": []string{"a", "b", "c"}}))
		return "grant_type=refresh_token&refresh_token=" + token + "&"
	}
	const own = "grant_type=client_credentials&"
	for parameters, want := range map[string]string{
		"resource=a&resource=b": "[a b]", "audience=c&audience=a": "[c a]", "resource=a&resource=a&resource=": "a",
		"resource=a&resource=b&audience=b&audience=a": "[a b]", "resource=a&%72esource=b": "[a b]",
	} {
		for _, grant := range []string{own, refresh()} {
			p.verify(post(grant+parameters).ok().text("access_token")).has("data.claims.aud", want)
		}
	}
	var many string
	for i := range maxResources + 1 {
		many += fmt.Sprint("&resource=", i)
	}
	post(own+many).fails(400, "invalid_target").mentions("invalid_target | at most 64")
	post(own+"resource=a&resource=d").fails(400, "invalid_target").mentions("invalid_target | has the audience 'd'")
	post(own+"resource=a&resource=api://stock").fails(400, "invalid_target").mentions("invalid_target | no single profile")
	post(own+"resource=a&resource=b&audience=a").fails(400, "invalid_request").mentions("differ")
	post(own+"scope=x&scope=y").fails(400, "invalid_request").mentions("bad_request | 'scope' is given more than once")
	post(own+own).fails(400, "invalid_request").mentions("bad_request | 'grant_type' is given more than once")
	post(refresh()+"resource=a&resource=b/").fails(400, "invalid_target").mentions("invalid_target | trailing slash")

	// An audience that the profile has lost is left out only if the client did not ask for it.
	named, unnamed := refresh(), refresh()
	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"audience": []string{"a"}}))
	post(named+"resource=a&resource=b").fails(400, "invalid_target")
	post(unnamed).ok().mentions("claims or audiences were left out")
}

func TestOAuthNearMisses(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	access, refresh := p.login(loginOf("ann"))
	apiToken := p.must("auth/token/create", nil).text("auth.client_token")
	for text, form := range map[string]fields{
		"invalid_scope | a scope of 204800 bytes, and the limit for one is 256": {"scope": strings.Repeat("s", 200<<10)},
		"invalid_scope | at most 256 scopes, but has 300":                       {"scope": manyScopes(300)},
		"U+00A0":                                  {"scope": "orders:read\u00a0orders:write"},
		"invalid_scope | spaces, not commas":      {"scope": "orders:read,orders:write"},
		"invalid_scope | encoded once too often":  {"scope": "orders:read+orders:write"},
		"invalid_scope | ID tokens require":       {"scope": "openid"},
		"without it":                              {"scope": "offline_access"},
		"invalid_scope | upper and lower case":    {"scope": "Orders:Read"},
		"invalid_target | a trailing slash":       {"resource": "api://orders/"},
		"percent-encoding":                        {"resource": url.QueryEscape("api://orders")},
		"invalid_target | several values":         {"resource": "api://orders api://stock"},
		"invalid_target | an invisible character": {"resource": "api://orders\u200b"},
		"quotes":                   {"resource": `"api://orders"`},
		"parameters: [expires_in]": {"expires_in": "60"},
	} {
		p.own(form).mentions(text)
	}

	basic := func(plain string) []string {
		return []string{"Authorization", "Basic " + base64.StdEncoding.EncodeToString([]byte(plain))}
	}
	for text, headers := range map[string][]string{
		"invalid_credentials | doesn't identify a client":         nil,
		"invalid_credentials | a token does not":                  {"Authorization", "Bearer " + apiToken},
		"invalid_credentials | is not HTTP Basic":                 {"Authorization", "Basic web:" + p.secret},
		"invalid_credentials | name as client_id":                 basic(p.secret + ":web"),
		"invalid_credentials | contains a Signet token":           basic("web:" + apiToken),
		"invalid_credentials | unwrap it":                         basic("web:sgw.x"),
		"invalid_credentials | aren't allowed in a client's name": basic("'web':" + p.secret),
		"invalid_credentials | has no secret":                     basic("web:"),
		"invalid_credentials | must be URL-encoded as ":           basic("web:a+b"),
	} {
		p.form("token", fields{"grant_type": "client_credentials"}, headers...).fails(401, "invalid_client").mentions(text)
	}

	code := p.code("bob")
	p.refresh(code).fails(400, "invalid_grant").mentions("invalid_grant | contains an authorization code")
	p.refresh(apiToken).fails(400, "invalid_grant").mentions("invalid_grant | Signet's own API")
	p.form("token", exchangeOf(refresh)).fails(400, "invalid_grant").mentions("invalid_grant | contains a refresh token")
	p.form("token", exchangeOf(code).with(fields{"code_verifier": pkceChallenge})).fails(400, "invalid_grant").mentions("invalid_grant | the challenge itself")
	p.form("token", exchangeOf(code).with(fields{"redirect_uri": callback + "?code=x"})).fails(400, "invalid_grant").mentions("invalid_grant | its query")
	p.root("POST", consentAt, codeLoginOf("bob").with(fields{"redirect_uri": strings.Replace(callback, "https", "http", 1)})).refused(400, wire.BadRequest, "redirect_uri | http and https")
	p.form("revoke", fields{"client_id": "shop", "token": apiToken}).ok().mentions("nothing was revoked")
	p.form("introspect", fields{"token": "Bearer " + access}, wire.HeaderToken, rootToken).has("active", "true")
	p.form("introspect", fields{"token": refresh}, wire.HeaderToken, rootToken).has("active", "false").mentions("refresh token")
	p.send("GET", "/issuers/acme/token", "").mentions("method_not_allowed | send a form with POST")
}

func manyScopes(n int) (list string) {
	for i := range n {
		list += fmt.Sprint("s", i, " ")
	}
	return list
}

func TestJWTNearMisses(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const signAt = "jwt/sign/acme/access"
	access, refresh := p.login(loginOf("ann"))
	apiToken := p.must("auth/token/create", nil).text("auth.client_token")
	p.must("jwt/issuers/acme/profiles/id", fields{"typ": "JWT"})
	for text, request := range map[string]fields{
		"'Bearer ' in front": {"token": "Bearer " + access},
		"a line break":       {"token": access + "\n"},
		"in quotes":          {"token": `"` + access + `"`},
		"a refresh token":    {"token": refresh},
		"Signet's own API":   {"token": apiToken},
		"an ID token":        {"token": p.must("jwt/sign/acme/id", nil).text("data.token"), "profile": "access"},
		"a trailing slash":   {"token": access, "audience": "api://orders/"},
		"not commas":         {"token": access, "scope": "orders:read,orders:write"},
	} {
		p.must("jwt/verify/acme", request).has("data.active", "false").warns(text)
	}
	for text, request := range map[string]fields{
		"the request's 'sub' field": {"claims": fields{"sub": "ann"}},
		"set 'ttl' instead":         {"sub": "ann", "claims": fields{"exp": 1}},
		"a delay, not a time":       {"sub": "ann", "nbf": 1_790_000_000},
		"not commas":                {"sub": "ann", "scope": "orders:read,orders:write"},
		"one space between them":    {"sub": "ann", "scope": "orders:read "},
		"a trailing slash":          {"sub": "ann", "aud": "api://orders/"},
	} {
		p.root("POST", signAt, request).refused(400, wire.ClaimNotAllowed, text)
	}
	p.root("POST", signAt, fields{"subject": "ann"}).refused(400, wire.UnknownField, "accepts these: aud, batch_input, claims, context, nbf, scope, sub, ttl")
	p.send("POST", "/v1/"+signAt, "sub=ann", wire.HeaderToken, rootToken, "Content-Type", formContent).refused(400, wire.InvalidJSON, "the body is a form")
	p.root("POST", "jwt/revoke/acme", fields{"token": apiToken}).refused(400, wire.BadRequest, "under auth/")
	p.root("POST", "jwt/issuers/new", fields{"issuer": "https://new.example\u200b"}).refused(400, wire.BadRequest, "U+200B")

	p.must("jwt/issuers/acme/state", fields{"version": 1, "state": "suspended"})
	p.root("POST", signAt, fields{"sub": "ann"}).refused(400, wire.NoSigningKey, "signet issuer state")
}

func TestSettingsWithoutEffectGetWarnings(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const profileAt = "jwt/issuers/acme/profiles/p"
	recipient := func(more fields) fields {
		key := fields{"kty": "EC", "crv": "P-256", "x": "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU", "y": "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}
		return fields{"encrypt": fields{"recipient": key.with(more), "alg": "ECDH-ES", "enc": "A256GCM"}}
	}
	otherKey := p.send("GET", "/issuers/acme/jwks.json", "")
	access, _ := p.login(loginOf("ann").with(fields{"claims": fields{"role": "clerk"}}))
	for _, c := range []struct {
		path string
		body fields
		text string
	}{
		{"jwt/issuers/a", fields{"issuer": "https://a.example/.well-known/openid-configuration"}, "URL of a document"},
		{"jwt/issuers/b", fields{"issuer": "https://b.example/issuers/acme"}, "name of another issuer"},
		{"jwt/issuers/c", fields{"issuer": "https://c.example", "alg": "HS256", "jwks_uri": "https://c.example/jwks.json"}, "'jwks_uri' has no effect"},
		{"jwt/issuers/d", p.root("GET", "jwt/issuers/acme", nil).data().with(fields{"issuer": "https://d.example"}), "belong to another issuer"},
		{"jwt/rotate/d", nil, ""},
		{"jwt/issuers/d", fields{"rotation": fields{"lead_time": "1h"}}, "the pending version keeps its time"},
		{profileAt, fields{"scopes": []string{"a,b"}}, "counts as one scope"},
		{profileAt, fields{"subject": "user:*"}, "matches anywhere"},
		{profileAt, fields{"subject": "^user:\u200b"}, "'subject' has white space"},
		{profileAt, fields{"merge": true, "audience": []string{"api "}}, "an audience has white space"},
		{profileAt, fields{"audit_claims": []string{"role"}, "claims": fields{"allowed": []string{"roles"}}}, "role has no effect"},
		{profileAt, recipient(fields{"kid": otherKey.text("keys.0.kid")}), "form of a thumbprint"},
		{profileAt, recipient(fields{"kid": "k", "x5t": "AAAA", "key_ops": []string{}, "ext": true}), "are ignored: x5t"},
		{profileAt, recipient(fields{"kid": "k", "x": otherKey.text("keys.0.x"), "y": otherKey.text("keys.0.y")}), "same kid as the previous key"},
		{profileAt, recipient(fields{"x5c": [][]byte{selfSigned(t)}}), "x5c is for another key"},
		{clientsAt + "web", secretClient().with(fields{"grant_types": []string{"client_credentials"}}), `no longer has "authorization_code", "refresh_token"`},
		{clientsAt + "web", secretClient().with(fields{"grant_types": []string{"client_credentials"}}), "'redirect_uris' has no effect"},
		{"jwt/issuers/acme/profiles/any", fields{"subject": "^user:"}, ""},
		{"jwt/sign/acme/any", fields{"sub": "user:\u200bann", "aud": "a"}, "'sub' has an invisible character"},
		{"jwt/sign/acme/any", fields{"sub": "user:ann", "aud": "a "}, "'aud' has white space"},
		{"jwt/grant/acme", loginOf("ann"), "claims were removed"},
		{"jwt/revoke/acme", fields{"jti": "a\u200bb"}, "invisible character"},
		{"jwt/revoke/acme", fields{"sub": access}, "contains a whole token"},
		{"jwt/revoke/acme", fields{"jti": "x", "exp": 1_790_000_000_000}, "milliseconds"},
	} {
		p.must(c.path, c.body).warns(c.text)
	}
	p.root("DELETE", "jwt/issuers/acme/profiles/stock", nil).ok().mentions("still uses the deleted profile")
}

func selfSigned(t *testing.T) []byte {
	t.Helper()
	public, private, _ := ed25519.GenerateKey(nil)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

func TestRevokingWhatIsGoneSucceeds(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	access, refresh := p.login(loginOf("ann"))
	for range 2 {
		p.root("DELETE", clientsAt+"shop", nil).ok()
		p.root("DELETE", "jwt/issuers/acme/profiles/access", nil).ok()
		for _, what := range []fields{{"token": access}, {"token": refresh}, {"sub": "ann", "client_id": "shop"}} {
			p.must("jwt/revoke/acme", what)
		}
	}

	// Some time after a rotation, the issuer has forgotten the key of a token.
	withoutKey := func(iss string, exp int64) fields {
		part := func(v fields) string { return base64.RawURLEncoding.EncodeToString(mustMarshal(t, v)) }
		return fields{"token": part(fields{"alg": "ES256", "kid": "gone"}) + "." + part(fields{"iss": iss, "exp": exp}) + access[strings.LastIndex(access, "."):]}
	}
	const iss = "https://signet.example/issuers/acme"
	p.must("jwt/revoke/acme", withoutKey(iss, 1e9)).has("data.expired", "true").wroteNothing()
	p.root("POST", "jwt/revoke/acme", withoutKey(iss, 9e9)).refused(400, wire.BadRequest, "not a token of the issuer")
	p.root("POST", "jwt/revoke/acme", withoutKey("https://other.example", 1e9)).refused(400, wire.BadRequest, "another issuer's")

	kid := p.verify(p.must("jwt/sign/acme/stock", fields{"sub": "bob"}).text("data.token")).text("data.header.kid")
	p.must("jwt/compromise/acme", fields{"kid": kid})
	p.must("jwt/issuers/acme/state", fields{"kid": kid, "state": "destroyed"})
	p.must("jwt/revoke/acme", fields{"token": access}).has("data.expired", "true")
}
