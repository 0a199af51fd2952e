package api

import (
	"encoding/base64"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

const (
	accessProfileAt = "jwt/issuers/acme/profiles/access"
	userInfoAt      = "/issuers/acme/userinfo"
)

func openIDProfile() fields {
	return ordersProfile().with(fields{"scopes": []string{"openid", "email", "profile", "groups", "orders:read", "orders:write"}})
}

func openIDLoginOf(sub string) fields {
	return loginOf(sub).with(fields{
		"scope": "openid email groups orders:read", "claims": fields{"email": "a@example.com", "name": "Ann", "groups": []string{"staff"}, "role": "clerk", "sid": "s1"},
	})
}

// newOpenIDProvider returns a provider whose profile access makes ID tokens.
func newOpenIDProvider(t *testing.T) *provider {
	t.Helper()
	p := newProvider(t)
	p.must(accessProfileAt, openIDProfile())
	return p
}

func (p *provider) userInfo(token string) answer {
	return p.send("GET", userInfoAt, "", "Authorization", "Bearer "+token)
}

// payloadAt returns the claims of the JWT at a path, in place of the body.
func (a answer) payloadAt(path string) answer {
	a.t.Helper()
	parts := strings.Split(a.text(path), ".")
	if len(parts) != 3 {
		a.t.Fatalf("no JWT at %s: %d %s", path, a.Code, a.Body)
	}
	claims, _ := base64.RawURLEncoding.DecodeString(parts[1])
	a.ResponseRecorder = httptest.NewRecorder()
	a.Body.Write(claims)
	return a
}

// warnedOf checks that the body or the headers have a warning with the text, or with "" none at all.
func (a answer) warnedOf(text string) answer {
	a.t.Helper()
	if got := a.text("warnings") + strings.Join(a.Header().Values(wire.HeaderWarning), ""); !says(a.t, got, text) || text == "" && got != "" {
		a.t.Errorf("the warnings are %q, want %q: %d", got, text, a.Code)
	}
	return a
}

// challengedWith checks the status, and that WWW-Authenticate has the text.
func (a answer) challengedWith(status int, text string) answer {
	a.t.Helper()
	if got := a.Header().Get("WWW-Authenticate"); a.Code != status || !says(a.t, got, text) {
		a.t.Errorf("got %d with the challenge %q, want %d with %q: %s", a.Code, got, status, text, a.Body)
	}
	return a
}

func TestIDTokens(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)
	login := openIDLoginOf("ann").with(fields{"nonce": "n-1", "redirect_uri": callback, "code_challenge": pkceChallenge})
	first := p.form("token", exchangeOf(p.must(consentAt, login).warnedOf("").has("data.id_token", "").text("data.code"))).ok()
	id := first.payloadAt("id_token").has("iss", "https://signet.example/issuers/acme", "sub", "ann", "aud", "shop", "nonce", "n-1", "sid", "s1",
		"auth_time", "", // only the login server knows it
		"email", "a@example.com", "groups", "[staff]", "name", "", "role", "", "scope", "", "client_id", "", "exp", first.payloadAt("access_token").text("exp"))
	if r := first.notes("id_token_jti", id.text("jti")).record(); len(r.Hashes) != 1 || r.Hashes[0].JTI != id.text("jti") {
		t.Errorf("the ID token %s is recorded as %+v", id.Body, r)
	}
	next := p.refresh(first.text("refresh_token")).ok()
	next.payloadAt("id_token").has("nonce", "", "sub", "ann", "aud", "shop", "auth_time", "")
	p.form("token", refreshOf(next.text("refresh_token")).with(fields{"scope": "orders:read"})).ok().has("id_token", "")
	dated := p.must(consentAt, openIDLoginOf("bob").with(fields{"nonce": "n-2", "claims": fields{"auth_time": 17}}))
	dated.payloadAt("data.id_token").has("nonce", "n-2", "auth_time", "17")
	p.refresh(dated.text("data.refresh_token")).ok().payloadAt("id_token").has("auth_time", "17")
	p.own(fields{"scope": "openid"}).ok().has("id_token", "")

	// Both tokens of one record are found, and count as uses of the key.
	for _, token := range []string{"access_token", "id_token"} {
		jti := first.payloadAt(token).text("jti")
		p.send("GET", "/v1/sys/audit/count?jti="+jti, "", wire.HeaderToken, rootToken).ok().has("data.total.requests", "1", "data.total.items", "1")
	}
	p.send("GET", "/v1/sys/audit/count?request_id="+first.record().RequestID, "", wire.HeaderToken, rootToken).ok().has("data.total.requests", "1", "data.total.items", "2")
	p.userInfo(first.text("access_token")).ok()
	status := func(token string) answer {
		for id := ""; ; {
			a := p.must("jwt/status/acme", fields{"token": token, "id": id})
			if id = a.text("data.id"); a.text("data.done") == "true" {
				return a
			}
		}
	}
	status(first.text("id_token")).has("data.origin", "issued")
	status(first.text("access_token")).has("data.origin", "issued", "data.events.1.operation", "jwt/userinfo", "data.events.1.kind", "verified")
}

func TestAttack_id_token_as_access_token(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)
	p.must("jwt/issuers/acme/profiles/plain", fields{"typ": "JWT", "audience": []string{"shop"}}) // it fits an ID token in all but the jti
	id := p.must(consentAt, openIDLoginOf("ann")).text("data.id_token")
	for _, demand := range []fields{{}, {"audience": "shop"}, {"typ": "JWT"}, {"profile": "plain"}, {"single_use": true}} {
		p.must("jwt/verify/acme", demand.with(fields{"token": id})).has("data.active", "false", "data.reason", "wrong_type")
	}
	p.must("jwt/verify/acme", fields{"batch_input": []fields{{"token": id}}}).has("data.batch_results.0.reason", "wrong_type")
	p.form("introspect", fields{"token": id}, wire.HeaderToken, rootToken).ok().has("active", "false")
	p.send("GET", "/v1/jwt/authorize/acme?audience=shop&typ=JWT", "", wire.HeaderToken, rootToken, "Authorization", "Bearer "+id).challengedWith(401, "invalid_token")
	p.userInfo(id).challengedWith(401, "invalid_token").notes("reason", "wrong_type")
	p.refresh(id).fails(400, "invalid_grant")

	// A revocation would have no effect, so it must not seem to succeed.
	p.root("POST", "jwt/revoke/acme", fields{"token": id}).refused(400, wire.BadRequest, "this is an ID token").wroteNothing()
	p.form("revoke", fields{"client_id": "shop", "token": id}).fails(400, "unsupported_token_type").wroteNothing()
}

func TestOnlyAListingProfileNamesAnOpenIDClient(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const lost = "profiles that allow any audience, such as any, reject"
	p.must("jwt/issuers/acme/profiles/any", fields{"typ": "JWT"})
	p.must("jwt/issuers/acme/profiles/listed", fields{"typ": "JWT", "audience": []string{"shop"}})
	shop, both := fields{"sub": "ann", "aud": "shop"}, publicClient().with(fields{"profiles": []string{"access", "any"}})
	p.must("jwt/sign/acme/any", shop)
	p.must(clientsAt+"shop", both)
	earlier := p.must("jwt/grant/acme/any", fields{"client_id": "shop", "sub": "ann", "aud": []string{"shop", "api://x"}}).text("data.refresh_token")

	p.must(accessProfileAt, openIDProfile()).warnedOf(lost)
	p.must(clientsAt+"shop", both).warnedOf(lost + " shop")
	p.root("POST", "jwt/sign/acme/any", shop).refused(400, wire.ClaimNotAllowed, "is an OpenID client")
	p.must("jwt/sign/acme/listed", shop)
	p.refresh(earlier).ok().warnedOf("claims or audiences were left out").payloadAt("access_token").has("aud", "api://x")

	p.policy("clients", `path "jwt/issuers/acme/clients/*" { capabilities = ["update"] }`)
	writer := p.must("auth/token/create", fields{"policies": "clients"}).text("auth.client_token")
	if a := p.send("POST", "/v1/"+clientsAt+"shop", string(mustMarshal(t, both)), wire.HeaderToken, writer).ok(); strings.Contains(a.text("warnings"), "such as") {
		t.Errorf("a caller who may not read profiles learns of one: %s", a.Body)
	}
}

func TestOpenIDRefusalsAndWarnings(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.send("GET", "/issuers/acme/.well-known/openid-configuration", "").ok().has("userinfo_endpoint", "", "scopes_supported", "")
	p.must(accessProfileAt, openIDProfile().with(fields{"max_token_bytes": 1024})).warnedOf("accept only RS256")
	p.send("GET", "/issuers/acme/.well-known/openid-configuration", "").ok().
		has("userinfo_endpoint", "https://signet.example/issuers/acme/userinfo", "scopes_supported", "[email groups openid profile]", "id_token_signing_alg_values_supported", "[ES256]")

	code := codeLoginOf("ann").with(fields{"scope": "openid"})
	p.root("POST", consentAt, code.with(fields{"nonce": strings.Repeat("n", 513)})).refused(400, wire.BadRequest, "nonce | at most 512")
	p.root("POST", consentAt, code.with(fields{"nonce": strings.Repeat("n", 512)})).refused(400, wire.ClaimNotAllowed, "would make the ID token").wroteNothing()
	p.must(consentAt, loginOf("ann").with(fields{"nonce": "n"})).warnedOf("'nonce' has no effect").has("data.id_token", "")

	p.must("jwt/issuers/shared", fields{"issuer": "https://signet.example/issuers/shared", "alg": "HS256"})
	p.must("jwt/issuers/shared/profiles/access", openIDProfile()).warnedOf("signs with a shared secret")
	p.must("jwt/issuers/shared/clients/shop", publicClient())
	p.must("jwt/grant/shared/access", openIDLoginOf("ann")).warnedOf("no ID tokens are issued").has("data.id_token", "")

	recipient := fields{"kty": "EC", "crv": "P-256", "x": "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU", "y": "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}
	p.must(accessProfileAt, openIDProfile().with(fields{"encrypt": fields{"recipient": recipient, "alg": "ECDH-ES", "enc": "A256GCM"}})).warnedOf("outside recipient")
	p.must(consentAt, openIDLoginOf("ann")).warnedOf("outside recipient").has("data.id_token", "")
}

func TestUserInfo(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)
	access, _ := p.login(openIDLoginOf("ann"))
	bearer, form := []string{"Authorization", "Bearer " + access}, []string{"Content-Type", formContent}
	for _, a := range []answer{
		p.userInfo(access), p.send("POST", userInfoAt, "", bearer...), p.send("POST", userInfoAt, "", append(form, bearer...)...), p.send("POST", userInfoAt, "access_token="+access, form...),
	} {
		a.ok().has("sub", "ann", "email", "a@example.com", "groups", "[staff]", "name", "", "role", "", "sid", "").notes("client_id", "shop")
		if h := a.Header(); a.record().Seq == 0 || h.Get("Access-Control-Allow-Origin") != "*" || h.Get("Cache-Control") != "no-store" {
			t.Errorf("the headers are %v, and the record is %+v", h, a.record())
		}
	}
	if h := p.send("OPTIONS", userInfoAt, "").ok().Header(); h.Get("Access-Control-Allow-Methods") != "GET, POST" {
		t.Errorf("the preflight has %v", h)
	}
	p.send("POST", userInfoAt, "access_token="+access, append(form, bearer...)...).fails(400, "invalid_request").refused(400, wire.BadRequest, "twice")
	p.send("GET", userInfoAt+"?access_token="+access, "").fails(400, "invalid_request").refused(400, wire.BadRequest, "not in the URL")
	for _, method := range []string{"HEAD", "PUT", "DELETE"} {
		if a := p.send(method, userInfoAt, "", bearer...); a.Code != 405 || strings.Contains(a.Body.String(), "send a form") {
			t.Errorf("%s: %d %s", method, a.Code, a.Body)
		}
	}
	if a := p.send("GET", userInfoAt, "").challengedWith(401, `Bearer realm="acme"`); strings.Contains(a.Header().Get("WWW-Authenticate"), "error") {
		t.Errorf("a request without a token gets %v", a.Header())
	}
	for _, token := range []string{"x", rootToken, access + "A", p.own(fields{"scope": "openid"}).text("access_token")} {
		if r := p.userInfo(token).challengedWith(401, "invalid_token").record(); r.Seq != 0 {
			t.Errorf("the record of a refusal is not throttled: %+v", r)
		}
	}

	// A token without the scope gets the same response, whether it is revoked or not.
	other, _ := p.login(loginOf("bob"))
	p.userInfo(other).challengedWith(403, `error="insufficient_scope", scope="openid"`)
	p.must("jwt/revoke/acme", fields{"token": other})
	p.userInfo(other).challengedWith(403, "insufficient_scope").notes("reason", "revoked")

	p.must("identity/applications/shop/block", fields{"reason": "stolen"})
	p.userInfo(access).challengedWith(401, "invalid_token")
	p.must("identity/applications/shop/unblock", nil)
	p.userInfo(access).ok()

	p.must(accessProfileAt, ordersProfile())
	missing := p.send("GET", "/issuers/nobody/userinfo", "", bearer...).fails(404, "invalid_request").text("errors")
	p.userInfo(access).fails(404, "invalid_request").has("errors", missing)
}

func TestUserInfoCountsTowardItsClientsLimits(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)
	p.must("sys/quotas/rate-limit/clients", fields{"path": "jwt/userinfo/acme", "per": "application", "rate": 2, "interval": "24h"})
	p.must("sys/quotas/rate-limit/users", fields{"path": "jwt/userinfo/acme", "per": "token", "rate": 1, "interval": "24h"})
	ask := func(login fields) answer {
		access, _ := p.login(login)
		return p.userInfo(access)
	}
	ask(loginOf("ann")).challengedWith(403, "insufficient_scope") // a refusal does not count
	ask(openIDLoginOf("ann")).ok()
	if a := ask(openIDLoginOf("ann")).fails(429, "temporarily_unavailable"); a.record().Seq != 0 || a.Header().Get("Retry-After") == "" {
		t.Errorf("the headers are %v, and the record is %+v", a.Header(), a.record())
	}
	ask(openIDLoginOf("bob")).ok()
	ask(openIDLoginOf("cy")).fails(429, "temporarily_unavailable")
	ask(openIDLoginOf("cy").with(fields{"client_id": "web"})).ok()
}

func TestUserInfoOfHiddenTokens(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.must("transit/keys/seal", fields{"type": "rsa-2048"})
	for _, hidden := range []fields{{"encrypt": fields{"transit_key": "seal", "alg": "RSA-OAEP-256", "enc": "A256GCM"}}, {"format": "opaque"}} {
		p.must(accessProfileAt, openIDProfile().with(hidden))
		login := p.must(consentAt, openIDLoginOf("ann"))
		login.payloadAt("data.id_token").has("email", "a@example.com")
		p.userInfo(login.text("data.token")).ok().has("sub", "ann", "email", "a@example.com")
	}
}

func TestAnAudienceThatIsAnOpenIDClientGetsAWarning(t *testing.T) {
	t.Parallel()
	const warning, stockAt = "shop is both an OpenID client and an audience of the profile stock", "jwt/issuers/acme/profiles/stock"
	p := newProvider(t)
	if a := p.must(stockAt, fields{"audience": []string{"shop"}}); strings.Contains(a.text("warnings"), "OpenID") {
		t.Errorf("shop gets no ID tokens yet: %s", a.Body)
	}
	p.must(accessProfileAt, openIDProfile()).warnedOf(warning)
	p.must(stockAt, fields{"audience": []string{"shop"}}).warnedOf(warning)
	p.must(stockAt, fields{"merge": true, "ttl": 60}).warnedOf(warning)
	p.must(clientsAt+"shop", publicClient()).warnedOf(warning)
	p.must("jwt/issuers/acme/profiles/unrelated", ordersProfile()).warnedOf("")

	p.policy("clients", `path "jwt/issuers/acme/clients/*" { capabilities = ["create", "update"] }`)
	token := p.must("auth/token/create", fields{"policies": "clients"}).text("auth.client_token")
	p.send("POST", "/v1/"+clientsAt+"shop", string(mustMarshal(t, publicClient())), wire.HeaderToken, token).ok().warnedOf("an audience of a profile,")
}
