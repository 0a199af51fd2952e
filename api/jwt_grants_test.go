package api

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestInvalidConsentsAreRefused(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	for _, c := range []struct {
		change fields
		code   wire.Code
		text   string
	}{
		{fields{"client_id": nil}, wire.BadRequest, "client_id | 'client_id' is missing"},
		{fields{"client_id": "nobody"}, wire.BadRequest, "client_id | has no client"},
		{fields{"sub": nil}, wire.BadRequest, "sub | 'sub' must be"},
		{fields{"sub": strings.Repeat("a", 1025)}, wire.BadRequest, "sub | 'sub' must be"},
		{fields{"sub": "shop"}, wire.BadRequest, "sub | must differ"},
		{fields{"scope": "orders:read stock:read"}, wire.ClaimNotAllowed, "stock:read"},
		{fields{"scope": "orders:read\torders:write"}, wire.BadRequest, "scope | 'scope' has the character U+0009"},
		{fields{"aud": "api://stock"}, wire.ClaimNotAllowed, "api://stock"},
		{fields{"claims": []string{"role"}}, wire.ClaimNotAllowed, "claims"},
		{fields{"claims": fields{"exp": 1}}, wire.ClaimNotAllowed, "exp"},
		{fields{"claims": fields{"client_id": "web"}}, wire.ClaimNotAllowed, "client_id"},
		{fields{"claims": fields{"role": strings.Repeat("a", 4096)}}, wire.BadRequest, "claims | at most 4096"},
		{fields{"claims": fields{"name": strings.Repeat("a", 5000)}}, wire.BadRequest, "fewer identity claims"},
		{fields{"redirect_uri": nil}, wire.BadRequest, "redirect_uri | 'redirect_uri' is required"},
		{fields{"redirect_uri": nil, "code_challenge": nil, "code_challenge_method": "S256"}, wire.BadRequest, "redirect_uri | 'redirect_uri' is required"},
		{fields{"redirect_uri": callback + "/"}, wire.BadRequest, "redirect_uri | do not send the browser there"},
		{fields{"redirect_uri": "https://shop.example:443/cb"}, wire.BadRequest, "redirect_uri | do not send the browser there"},
		{fields{"code_challenge": nil}, wire.BadRequest, "code_challenge | needs PKCE"},
		{fields{"code_challenge_method": "plain"}, wire.BadRequest, "code_challenge_method | must be S256"},
		{fields{"code_challenge": pkceChallenge + "="}, wire.BadRequest, "code_challenge | 43 characters"},
		{fields{"code_challenge": pkceChallenge + "\n"}, wire.BadRequest, "code_challenge | 43 characters"},
		{fields{"code_challenge": pkceChallenge[1:]}, wire.BadRequest, "code_challenge | 43 characters"},
		{fields{"ttl": "1h"}, wire.UnknownField, "ttl"},
	} {
		p.root("POST", consentAt, codeLoginOf("ann").with(c.change)).refused(400, c.code, c.text).wroteNothing()
	}
	p.root("POST", "jwt/grant/absent/access", loginOf("ann")).refused(400, wire.IssuerNotFound, "")
	p.root("POST", "jwt/grant/acme/absent", loginOf("ann")).refused(400, wire.ProfileNotFound, "")
	p.root("POST", "jwt/grant/acme/stock", loginOf("ann")).refused(400, wire.BadRequest, "not among the profiles")
	p.must(clientsAt+"shop", publicClient().with(fields{"grant_types": []string{"refresh_token"}}))
	p.root("POST", consentAt, codeLoginOf("ann")).refused(400, wire.BadRequest, "lacks the grant type authorization_code")
	p.must(clientsAt+"web", secretClient().with(fields{"grant_types": []string{"client_credentials"}}))
	p.root("POST", consentAt, loginOf("ann").with(fields{"client_id": "web"})).refused(400, wire.BadRequest, "can't log users in")
	p.must("identity/applications/shop/block", fields{"reason": "a test"})
	p.root("POST", consentAt, loginOf("ann")).refused(403, wire.ApplicationBlocked, "").wroteNothing()
	p.grants("ann").has("data.grants", "[]")
}

func TestOnlyThePortOfALoopbackRedirectMayDiffer(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.must(clientsAt+"shop", publicClient().with(fields{"redirect_uris": []string{"http://127.0.0.1/cb", "http://[::1]:80/cb", "https://localhost/cb"}}))
	for uri, allowed := range map[string]bool{
		"http://127.0.0.1/cb": true, "http://127.0.0.1:5000/cb": true, "http://[::1]:5000/cb": true, "http://[::1]/cb": true,
		"http://127.0.0.2:5000/cb": false, "http://127.0.0.1:5000/cb?a": false, "http://127.0.0.1:5000/CB": false, "https://localhost:5000/cb": false,
		"http://127.0.0.1:5000@shop.example/cb": false, "http://ann@127.0.0.1:5000/cb": false, "http://127.0.0.1:500000/cb": false,
	} {
		a := p.root("POST", consentAt, codeLoginOf("ann").with(fields{"redirect_uri": uri}))
		if (a.Code == 200) != allowed {
			t.Errorf("%s: %d %s", uri, a.Code, a.Body)
		} else if allowed { // the exchange must name the same port
			p.form("token", exchangeOf(a.text("data.code")).with(fields{"redirect_uri": "http://127.0.0.1:6000/cb"})).fails(400, "invalid_grant")
			p.form("token", exchangeOf(a.text("data.code")).with(fields{"redirect_uri": uri})).ok()
		}
	}
}

// Identity claims belong to one login. The scope and the rights belong to the grant.
func TestRefreshCombinesLoginAndGrant(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	_, phone := p.login(loginOf("ann").with(fields{"scope": "orders:read", "claims": fields{"acr": "pwd", "role": "admin", "desk": 4}}))
	_, laptop := p.login(loginOf("ann").with(fields{"scope": "orders:write", "claims": fields{"acr": "mfa", "role": "clerk"}}))
	p.must(consentAt, codeLoginOf("ann").with(fields{"client_id": "web", "scope": nil, "claims": (*int)(nil)}))
	p.grants("ann").has("data.grants.0.client_id", "shop", "data.grants.0.scope", "orders:read orders:write", "data.grants.0.claims", "map[role:clerk]", "data.grants.0.refresh_tokens", "2",
		"data.grants.1.client_id", "web", "data.grants.1.claims", "map[]", "data.grants.1.refresh_tokens", "0")
	p.grants("an").has("data.grants", "[]")
	next := func(token *string, scope string, claims ...string) {
		t.Helper()
		a := p.refresh(*token).ok().has("scope", scope)
		*token = a.text("refresh_token")
		p.verify(a.text("access_token")).has("data.claims.sub", "ann", "data.claims.client_id", "shop", "data.claims.scope", scope).has(claims...)
	}
	next(&phone, "orders:read", "data.claims.acr", "pwd", "data.claims.role", "clerk", "data.claims.desk", "")
	next(&laptop, "orders:write", "data.claims.acr", "mfa", "data.claims.role", "clerk")

	p.must("jwt/grant/acme", loginOf("ann").with(fields{"scope": "orders:read"})).has("data.scope", "orders:read", "data.claims", "map[]", "data.refresh_tokens", "2")
	next(&phone, "orders:read", "data.claims.acr", "pwd", "data.claims.role", "")
	p.refresh(laptop).fails(400, "invalid_scope").wroteNothing()
	p.must("jwt/grant/acme", loginOf("ann").with(fields{"claims": fields{"role": "owner"}}))
	next(&laptop, "orders:write", "data.claims.role", "owner")

	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"scopes": []string{"orders:read"}}))
	p.refresh(laptop).fails(400, "invalid_scope")
	next(&phone, "orders:read")
}

func TestInvalidGrantChangesAreRefused(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.login(loginOf("ann"))
	before := p.grants("ann").text("data")
	for _, c := range []struct {
		change fields
		code   wire.Code
		text   string
	}{
		{fields{"client_id": nil}, wire.BadRequest, "client_id | 'client_id' is missing"},
		{fields{"client_id": "nobody"}, wire.BadRequest, "client_id | has no client"},
		{fields{"sub": nil}, wire.BadRequest, "sub | 'sub' must be"},
		{fields{"scope": nil}, wire.BadRequest, "scope | 'scope' is required"},
		{fields{"scope": "stock:read"}, wire.ClaimNotAllowed, "stock:read"},
		{fields{"claims": fields{"email": "ann@example.com"}}, wire.BadRequest, "claims | identity claim"},
		{fields{"claims": fields{"iss": "x"}}, wire.ClaimNotAllowed, "iss"},
		{fields{"claims": fields{"role": strings.Repeat("a", 4096)}}, wire.BadRequest, "claims | at most 4096"},
		{fields{"redirect_uri": callback}, wire.UnknownField, "redirect_uri"},
	} {
		p.root("POST", "jwt/grant/acme", loginOf("ann").with(c.change)).refused(400, c.code, c.text).wroteNothing()
	}
	p.root("POST", "jwt/grant/acme", loginOf("bob")).refused(404, wire.NotFound, "has no grant").wroteNothing()
	p.root("POST", "jwt/grant/absent", loginOf("ann")).refused(400, wire.IssuerNotFound, "")
	p.root("POST", "jwt/grants/acme", nil).refused(400, wire.BadRequest, "sub | 'sub' must be")
	p.root("POST", "jwt/grants/absent", fields{"sub": "ann"}).refused(400, wire.IssuerNotFound, "")
	p.root("POST", "jwt/revoke/acme", fields{"sub": "ann", "client_id": "shop", "issued_before": 5}).refused(400, wire.BadRequest, "omit issued_before")
	p.root("POST", "jwt/revoke/acme", fields{"sub": "ann", "client_id": "shop", "jti": "a"}).refused(400, wire.BadRequest, "exactly one")
	p.root("POST", "jwt/revoke/acme", fields{"token": "sgr." + strings.Repeat("A", 80)}).refused(400, wire.BadRequest, "damaged")
	p.grants("ann").has("data", before)
}

// Each kind of revocation ends its own tokens, and no others.
func TestRevocationsOfGrants(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	asOperator := func(body fields) { p.must("jwt/revoke/acme", body).has("data.effective", "everywhere") }
	for _, c := range []struct {
		sub    string
		revoke func(sub, token string)
		// Whether it ends the user's second login at shop, the login at web, and another user's at shop.
		second, web, other bool
		grants             string // client of the user's first grant afterwards
	}{
		{"grant", func(sub, _ string) { asOperator(fields{"sub": sub, "client_id": "shop"}) }, true, false, false, "web"},
		{"user", func(sub, _ string) { asOperator(fields{"sub": sub}) }, true, true, false, "shop"},
		{"token", func(_, token string) { asOperator(fields{"token": `{"refresh_token": "` + token + `"}`}) }, false, false, false, "shop"},
		{"logout", func(_, token string) {
			p.form("revoke", fields{"client_id": "shop", "token": token + "\n", "token_type_hint": "access_token"}).ok()
		}, false, false, false, "shop"},
		{"client", func(_, _ string) { asOperator(fields{"client_id": "shop"}) }, true, false, true, "shop"},
	} {
		access, token := p.login(loginOf(c.sub))
		_, second := p.login(loginOf(c.sub))
		webAccess, web := p.login(loginOf(c.sub).with(fields{"client_id": "web"}))
		otherAccess, other := p.login(loginOf(c.sub + "'s neighbour"))
		c.revoke(c.sub, token)
		p.refresh(token).fails(400, "invalid_grant").notes("reason", "ended").wroteNothing()
		p.verify(access).has("data.reason", "revoked")
		p.grants(c.sub).has("data.grants.0.client_id", c.grants)
		got := [...]bool{
			p.refresh(second).Code != 200,
			p.form("token", refreshOf(web).with(fields{"client_id": "web", "client_secret": p.secret})).Code != 200, p.verify(webAccess).text("data.reason") != "",
			p.refresh(other).Code != 200, p.verify(otherAccess).text("data.reason") != "",
		}
		if want := [...]bool{c.second, c.web, c.web, c.other, c.other}; got != want {
			t.Errorf("%s: ended %v, want %v", c.sub, got, want)
		}
	}
}

func TestRevocationEndpointOfAnIssuer(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	revoke := func(token string) answer { return p.form("revoke", fields{"client_id": "shop", "token": token}) }
	access, token := p.login(loginOf("ann"))
	webAccess, web := p.login(loginOf("ann").with(fields{"client_id": "web"}))
	revoke("").fails(400, "invalid_request")
	for _, unknown := range []string{"nonsense", token[:len(token)-4]} {
		revoke(unknown).ok().wroteNothing()
	}
	// Anybody can give a public client's name, so its application's policies grant it nothing.
	p.policy("shop", `path "jwt/*" { capabilities = ["update"] }`)
	revoke(web).fails(400, "unauthorized_client").wroteNothing()
	revoke(webAccess).fails(400, "unauthorized_client").wroteNothing()
	p.form("revoke", fields{"token": token}, basicAuth("web", p.secret)...).fails(400, "unauthorized_client")

	revoke(access).ok() // an access token ends no family
	p.verify(access).has("data.reason", "revoked")
	token = p.refresh(token).ok().text("refresh_token")
	revoke(token).ok()
	revoke(token).ok().wroteNothing() // or it would revoke the access tokens of later logins
	p.must("jwt/revoke/acme", fields{"token": token}).has("data.expired", "true").wroteNothing()

	code := p.code("bob")
	p.form("revoke", fields{"token": code}, wire.HeaderToken, rootToken).ok()
	p.form("token", exchangeOf(code)).fails(400, "invalid_grant")
	p.form("revoke", fields{"token": web}, basicAuth("web", p.secret)...).ok()
	p.verify(webAccess).has("data.reason", "revoked")
}

func TestIdempotencyKeysAndGrants(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	key := func(text string) []string { return []string{wire.HeaderIdempotencyKey, text} }
	token := p.root("POST", consentAt, loginOf("ann"), key("a")...).ok().text("data.refresh_token")
	p.root("POST", consentAt, loginOf("ann"), key("a")...).refused(409, wire.IdempotencySpent, "").wroteNothing()
	p.root("POST", consentAt, loginOf("bob"), key("a")...).refused(409, wire.IdempotencyMismatch, "")
	p.grants("ann").has("data.grants.0.refresh_tokens", "1")

	// A late retry does not undo a later change.
	wide := loginOf("ann").with(fields{"claims": fields{"role": "admin"}})
	p.root("POST", "jwt/grant/acme", wide, key("b")...).ok()
	p.must("jwt/grant/acme", loginOf("ann"))
	p.root("POST", "jwt/grant/acme", wide, key("b")...).ok().wroteNothing()
	p.grants("ann").has("data.grants.0.claims", "map[]")

	// The token endpoint ignores the key, which all users of a public client would share.
	for range 2 {
		next := p.form("token", refreshOf(token), key("c")...).ok().notes("idempotent", "").text("refresh_token")
		if next == token {
			t.Error("the refresh token did not change")
		}
		token = next
	}
}
