package api_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

func TestInvalidConsentsAreRefused(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	for _, c := range []struct {
		change fields
		code   wire.Code
		field  string
		words  string
	}{
		{fields{"client_id": nil}, wire.BadRequest, "client_id", "'client_id' is missing"},
		{fields{"client_id": "nobody"}, wire.BadRequest, "client_id", "has no client"},
		{fields{"sub": nil}, wire.BadRequest, "sub", "'sub' must be"},
		{fields{"sub": strings.Repeat("a", 1025)}, wire.BadRequest, "sub", "'sub' must be"},
		{fields{"sub": "shop"}, wire.BadRequest, "sub", "must differ"},
		{fields{"scope": "orders:read stock:read"}, wire.ClaimNotAllowed, "", "stock:read"},
		{fields{"scope": "orders:read\torders:write"}, wire.BadRequest, "scope", "'scope' has the character U+0009"},
		{fields{"aud": "api://stock"}, wire.ClaimNotAllowed, "", "api://stock"},
		{fields{"claims": []string{"role"}}, wire.ClaimNotAllowed, "", "claims"},
		{fields{"claims": fields{"exp": 1}}, wire.ClaimNotAllowed, "", "exp"},
		{fields{"claims": fields{"client_id": "web"}}, wire.ClaimNotAllowed, "", "client_id"},
		{fields{"claims": fields{"role": strings.Repeat("a", 4096)}}, wire.BadRequest, "claims", "at most 4096"},
		{fields{"claims": fields{"name": strings.Repeat("a", 5000)}}, wire.BadRequest, "", "fewer identity claims"},
		{fields{"redirect_uri": nil}, wire.BadRequest, "redirect_uri", "'redirect_uri' is required"},
		{
			fields{"redirect_uri": nil, "code_challenge": nil, "code_challenge_method": "S256"},
			wire.BadRequest,
			"redirect_uri",
			"'redirect_uri' is required",
		},
		{fields{"redirect_uri": redirectURI + "/"}, wire.BadRequest, "redirect_uri", "do not send the browser there"},
		{
			fields{"redirect_uri": "https://shop.example:443/cb"},
			wire.BadRequest,
			"redirect_uri",
			"do not send the browser there",
		},
		{fields{"code_challenge": nil}, wire.BadRequest, "code_challenge", "needs PKCE"},
		{fields{"code_challenge_method": "plain"}, wire.BadRequest, "code_challenge_method", "must be S256"},
		{fields{"code_challenge": pkceChallenge + "="}, wire.BadRequest, "code_challenge", "43 characters"},
		{fields{"code_challenge": pkceChallenge + "\n"}, wire.BadRequest, "code_challenge", "43 characters"},
		{fields{"code_challenge": pkceChallenge[1:]}, wire.BadRequest, "code_challenge", "43 characters"},
		{fields{"ttl": "1h"}, wire.UnknownField, "", "ttl"},
	} {
		p.Post(consentPath, codeLoginRequest("ann").With(c.change)).
			WantError(400, c.code, c.field).
			WantMessage(c.words).
			WantNoWrite()
	}

	p.Post("jwt/grant/absent/access", loginRequest("ann")).WantError(400, wire.IssuerNotFound, "")
	p.Post("jwt/grant/acme/absent", loginRequest("ann")).WantError(400, wire.ProfileNotFound, "")
	p.Post("jwt/grant/acme/stock", loginRequest("ann")).
		WantError(400, wire.BadRequest, "").
		WantMessage("not among the profiles")
	p.Post(clientsPath+"shop", resttest.PublicClient().With(fields{"grant_types": []string{"refresh_token"}})).WantOK()
	p.Post(consentPath, codeLoginRequest("ann")).
		WantError(400, wire.BadRequest, "").
		WantMessage("lacks the grant type authorization_code")
	p.Post(clientsPath+"web", resttest.ConfidentialClient().With(fields{
		"grant_types": []string{"client_credentials"},
	})).
		WantOK()
	p.Post(consentPath, loginRequest("ann").With(fields{"client_id": "web"})).
		WantError(400, wire.BadRequest, "").
		WantMessage("can't log users in")
	p.Post("identity/applications/shop/block", fields{"reason": "a test"}).WantOK()
	p.Post(consentPath, loginRequest("ann")).WantError(403, wire.ApplicationBlocked, "").WantNoWrite()
	p.grants("ann").WantValue("data.grants", "[]")
}

func TestOnlyThePortOfALoopbackRedirectMayDiffer(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.Post(clientsPath+"shop", resttest.PublicClient().With(fields{
		"redirect_uris": []string{"http://127.0.0.1/cb", "http://[::1]:80/cb", "https://localhost/cb"},
	})).
		WantOK()

	for uri, allowed := range map[string]bool{
		"http://127.0.0.1/cb":                   true,
		"http://127.0.0.1:5000/cb":              true,
		"http://[::1]:5000/cb":                  true,
		"http://[::1]/cb":                       true,
		"http://127.0.0.2:5000/cb":              false,
		"http://127.0.0.1:5000/cb?a":            false,
		"http://127.0.0.1:5000/CB":              false,
		"https://localhost:5000/cb":             false,
		"http://127.0.0.1:5000@shop.example/cb": false,
		"http://ann@127.0.0.1:5000/cb":          false,
		"http://127.0.0.1:500000/cb":            false,
	} {
		resp := p.Post(consentPath, codeLoginRequest("ann").With(fields{"redirect_uri": uri}))
		if (resp.Code == 200) != allowed {
			t.Errorf("%s: %d %s", uri, resp.Code, resp.Body)
		} else if allowed { // the exchange must name the same port
			p.postForm("token", exchangeForm(resp.Value("data.code")).With(fields{
				"redirect_uri": "http://127.0.0.1:6000/cb",
			})).
				WantOAuthError(400, "invalid_grant")
			p.postForm("token", exchangeForm(resp.Value("data.code")).With(fields{"redirect_uri": uri})).WantOK()
		}
	}
}

// Identity claims belong to one login. The scope and the rights belong to the grant.
func TestRefreshCombinesLoginAndGrant(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	_, phone := p.login(loginRequest("ann").With(fields{
		"scope":  "orders:read",
		"claims": fields{"acr": "pwd", "role": "admin", "desk": 4},
	}))
	_, laptop := p.login(loginRequest("ann").With(fields{
		"scope":  "orders:write",
		"claims": fields{"acr": "mfa", "role": "clerk"},
	}))
	p.Post(consentPath, codeLoginRequest("ann").With(fields{"client_id": "web", "scope": nil, "claims": (*int)(nil)})).
		WantOK()
	p.grants("ann").
		WantValue("data.grants.0.client_id", "shop").
		WantValue("data.grants.0.scope", "orders:read orders:write").
		WantValue("data.grants.0.claims", "map[role:clerk]").
		WantValue("data.grants.0.refresh_tokens", "2").
		WantValue("data.grants.1.client_id", "web").
		WantValue("data.grants.1.claims", "map[]").
		WantValue("data.grants.1.refresh_tokens", "0")
	p.grants("an").WantValue("data.grants", "[]")
	next := func(token *string, scope string, claims ...string) {
		t.Helper()
		resp := p.refresh(*token).WantOK().WantValue("scope", scope)
		*token = resp.Value("refresh_token")
		result := p.verify(resp.Value("access_token")).
			WantValue("data.claims.sub", "ann").
			WantValue("data.claims.client_id", "shop").
			WantValue("data.claims.scope", scope)
		for pair := range slices.Chunk(claims, 2) {
			result.WantValue(pair[0], pair[1])
		}
	}

	next(&phone, "orders:read", "data.claims.acr", "pwd", "data.claims.role", "clerk", "data.claims.desk", "")
	next(&laptop, "orders:write", "data.claims.acr", "mfa", "data.claims.role", "clerk")

	p.Post("jwt/grant/acme", loginRequest("ann").With(fields{"scope": "orders:read"})).
		WantOK().
		WantValue("data.scope", "orders:read").
		WantValue("data.claims", "map[]").
		WantValue("data.refresh_tokens", "2")
	next(&phone, "orders:read", "data.claims.acr", "pwd", "data.claims.role", "")
	p.refresh(laptop).WantOAuthError(400, "invalid_scope").WantNoWrite()
	p.Post("jwt/grant/acme", loginRequest("ann").With(fields{"claims": fields{"role": "owner"}})).WantOK()
	next(&laptop, "orders:write", "data.claims.role", "owner")

	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(
		fields{"scopes": []string{"orders:read"}})).
		WantOK()
	p.refresh(laptop).WantOAuthError(400, "invalid_scope")
	next(&phone, "orders:read")
}

func TestInvalidGrantChangesAreRefused(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.login(loginRequest("ann"))
	before := p.grants("ann").Value("data")

	for _, c := range []struct {
		change fields
		code   wire.Code
		field  string
		words  string
	}{
		{fields{"client_id": nil}, wire.BadRequest, "client_id", "'client_id' is missing"},
		{fields{"client_id": "nobody"}, wire.BadRequest, "client_id", "has no client"},
		{fields{"sub": nil}, wire.BadRequest, "sub", "'sub' must be"},
		{fields{"scope": nil}, wire.BadRequest, "scope", "'scope' is required"},
		{fields{"scope": "stock:read"}, wire.ClaimNotAllowed, "", "stock:read"},
		{fields{"claims": fields{"email": "ann@example.com"}}, wire.BadRequest, "claims", "identity claim"},
		{fields{"claims": fields{"iss": "x"}}, wire.ClaimNotAllowed, "", "iss"},
		{fields{"claims": fields{"role": strings.Repeat("a", 4096)}}, wire.BadRequest, "claims", "at most 4096"},
		{fields{"redirect_uri": redirectURI}, wire.UnknownField, "", "redirect_uri"},
	} {
		p.Post("jwt/grant/acme", loginRequest("ann").With(c.change)).
			WantError(400, c.code, c.field).
			WantMessage(c.words).
			WantNoWrite()
	}

	p.Post("jwt/grant/acme", loginRequest("bob")).
		WantError(404, wire.NotFound, "").
		WantMessage("has no grant").
		WantNoWrite()
	p.Post("jwt/grant/absent", loginRequest("ann")).WantError(400, wire.IssuerNotFound, "")
	p.Post("jwt/grants/acme", "{}").WantError(400, wire.BadRequest, "sub").WantMessage("'sub' must be")
	p.Post("jwt/grants/absent", fields{"sub": "ann"}).WantError(400, wire.IssuerNotFound, "")
	p.Post("jwt/revoke/acme", fields{"sub": "ann", "client_id": "shop", "issued_before": 5}).
		WantError(400, wire.BadRequest, "").
		WantMessage("omit issued_before")
	p.Post("jwt/revoke/acme", fields{"sub": "ann", "client_id": "shop", "jti": "a"}).
		WantError(400, wire.BadRequest, "").
		WantMessage("exactly one")
	p.Post("jwt/revoke/acme", fields{"token": "sgr." + strings.Repeat("A", 80)}).
		WantError(400, wire.BadRequest, "").
		WantMessage("damaged")
	p.grants("ann").WantValue("data", before)
}

func TestIdempotencyKeysAndGrants(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	key := func(text string) []string { return []string{wire.HeaderIdempotencyKey, text} }
	token := p.WithHeaders(key("a")...).Post(consentPath, loginRequest("ann")).WantOK().Value("data.refresh_token")
	p.WithHeaders(key("a")...).Post(consentPath, loginRequest("ann")).
		WantError(409, wire.IdempotencySpent, "").
		WantNoWrite()
	p.WithHeaders(key("a")...).Post(consentPath, loginRequest("bob")).WantError(409, wire.IdempotencyMismatch, "")
	p.grants("ann").WantValue("data.grants.0.refresh_tokens", "1")

	// A late retry does not undo a later change.
	wide := loginRequest("ann").With(fields{"claims": fields{"role": "admin"}})
	p.WithHeaders(key("b")...).Post("jwt/grant/acme", wide).WantOK()
	p.Post("jwt/grant/acme", loginRequest("ann")).WantOK()
	p.WithHeaders(key("b")...).Post("jwt/grant/acme", wide).WantOK().WantNoWrite()
	p.grants("ann").WantValue("data.grants.0.claims", "map[]")

	// The token endpoint ignores the key, which all users of a public client would share.
	for range 2 {
		next := p.postForm("token", refreshForm(token), key("c")...).
			WantOK().
			WantAuditField("idempotent", "").
			Value("refresh_token")
		if next == token {
			t.Error("the refresh token did not change")
		}
		token = next
	}
}

func loginWith(claims fields) fields { return loginRequest("ann").With(fields{"claims": claims}) }

func TestClaimsThatStayWithALogin(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	perLogin := resttest.OrdersProfile().With(fields{"claims": fields{"per_login": []string{"org"}}})
	refreshed := func(token *string) *resttest.Response {
		t.Helper()
		resp := p.refresh(*token).WantOK().WantNoWarnings()
		*token = resp.Value("refresh_token")
		return resp.Claims("access_token")
	}

	_, early := p.login(loginWith(fields{"org": "early", "role": "clerk"}))
	p.Post(accessProfilePath, perLogin).WantOK()
	refreshed(&early).WantValue("org", "early") // still a right of the grant

	north := p.Post(consentPath, loginWith(fields{"org": "north", "role": "clerk"})).
		WantOK().
		WantWarning("to this client: org").
		Value("data.refresh_token")
	p.Post(consentPath, loginWith(fields{"org": "south", "role": "clerk"})).WantOK().WantNoWarnings()
	p.Post("jwt/grant/acme", fields{
		"client_id": "shop",
		"sub":       "ann",
		"scope":     "orders:read",
		"claims":    fields{"role": "boss"},
	}).
		WantOK()
	refreshed(&north).WantValue("org", "north").WantValue("role", "boss")
	refreshed(&early).WantValue("org", "")

	replace := fields{"client_id": "shop", "sub": "ann", "scope": "orders:read", "claims": fields{"org": "west"}}
	p.Post("jwt/grant/acme", replace).WantError(400, wire.BadRequest, "claims").WantMessage("per_login")
	p.Post(clientsPath+"shop", resttest.PublicClient().With(fields{"profiles": []string{"access", "stock"}})).WantOK()
	p.Post("jwt/grant/acme", replace).WantOK() // it is a right under the other profile
	refreshed(&north).WantValue("org", "north")
	p.Post(accessProfilePath, resttest.OrdersProfile()).WantOK()
	refreshed(&north).WantValue("org", "north")
	refreshed(&early).WantValue("org", "west")
}

func TestClientIntrospectsItsOwnRefreshToken(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.WritePolicy("web", `path "jwt/introspect/acme" { capabilities = ["update"] }`)
	secret := basicAuth("web", p.secret)
	ask := func(token string) *resttest.Response {
		return p.postForm("introspect", fields{"token": token}, secret...).WantOK()
	}

	refresh := func(token string) *resttest.Response {
		return p.postForm("token", refreshForm(token).With(fields{"client_id": nil}), secret...).WantOK()
	}

	_, first := p.login(loginRequest("ann").With(fields{"client_id": "web"}))
	ask(first).
		WantValue("active", "true").
		WantValue("sub", "ann").
		WantValue("client_id", "web").
		WantValue("scope", "orders:read orders:write").
		WantValue("token_type", "").
		WantValue("aud", "").
		WantNoWrite()
	second := refresh(first).Value("refresh_token")
	ask(first).WantValue("active", "true")
	refresh(first).WantAuditField("vouched", "true")
	newest := refresh(second).Value("refresh_token")
	ask(first).WantValue("active", "false").WantNoWrite()

	_, others := p.login(loginRequest("ann"))
	ask(others).WantValue("active", "false")
	code := p.Post(consentPath, codeLoginRequest("ann").With(fields{"client_id": "web"})).WantOK().Value("data.code")
	ask(code).WantValue("active", "false")
	p.postForm("introspect", fields{"token": newest}, wire.HeaderToken, resttest.RootToken).WantValue("active", "false")

	// A caller that may be checking what a user sent as an access token must not accept it.
	p.postForm("introspect", fields{"token": newest, "audience": "api://orders"}, secret...).
		WantValue("active", "false")
	p.Post("identity/applications/web", fields{
		"policies": "web",
		"metadata": fields{"introspect_audience": "api://orders"},
	}).
		WantOK()
	ask(newest).WantValue("active", "false")
	p.Post("identity/applications/shop", fields{"policies": "web"}).WantOK()
	id, secretID := p.CreateAppRole("backend", fields{"application": "shop"})
	backend := p.Post("auth/approle/login", fields{"role_id": id, "secret_id": secretID}).Token()
	p.postForm("introspect", fields{"token": others}, wire.HeaderToken, backend).WantOK().WantValue("active", "false")
}
