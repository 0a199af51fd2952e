package api

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func loginWith(claims fields) fields { return loginOf("ann").with(fields{"claims": claims}) }

func TestEndOneLogin(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const at, nothing = "jwt/revoke/acme", "nothing was revoked"
	_, laptop := p.login(loginWith(fields{"sid": "laptop"}))
	access, phone := p.login(loginWith(fields{"sid": "phone"}))
	p.login(loginWith(fields{"sid": "phone"}).with(fields{"client_id": "web"}))
	unnamed := p.must(consentAt, loginOf("ann"))
	family := unnamed.text("data.family")
	p.grants("ann").has("data.grants.0.logins.0.sid", "laptop", "data.grants.0.logins.1.sid", "phone", "data.grants.0.logins.2.family", family, "data.grants.1.logins.0.sid", "phone")

	for text, body := range map[string]string{
		"exactly one of 'sid' and 'family'": `{"sub":"ann","sid":""}`, "or omit both": `{"sub":"ann","client_id":"shop","family":null}`, "set exactly one": `{"sub":"ann","sid":"a","family":"` + family + `"}`,
		"require 'sub'": `{"sid":"phone","client_id":"shop"}`, "any other field": `{"sub":"ann","sid":"phone","issued_before":5}`,
		"16 hexadecimal": `{"sub":"ann","family":"abcd"}`, "at most 255": `{"sub":"ann","sid":"` + strings.Repeat("s", 256) + `"}`,
	} {
		p.send("POST", "/v1/"+at, body, wire.HeaderToken, rootToken).refused(400, wire.BadRequest, text).wroteNothing()
	}
	p.must(at, fields{"batch_input": []fields{{"sub": "ann", "sid": ""}}}).has("data.batch_results.0.code", "bad_request").wroteNothing()
	p.must(at, fields{"sub": "bob", "family": family}).warnedOf(nothing).has("data.expired", "true").wroteNothing()
	p.must(at, fields{"sub": "ann", "sid": "tablet"}).warnedOf("some logins have no sid").wroteNothing()

	end := func() answer {
		return p.root("POST", at, fields{"sub": "ann", "sid": "phone"}, wire.HeaderIdempotencyKey, "0123456789abcdef").ok()
	}
	end().warnedOf("").has("data.expired", "")
	end().warnedOf("is a retry")
	p.verify(access).has("data.reason", "revoked")
	p.refresh(phone).fails(400, "invalid_grant")
	p.grants("ann").has("data.grants.0.refresh_tokens", "2", "data.grants.1.logins", "[]")

	p.must(at, fields{"sub": "ann", "client_id": "web", "family": family}).warnedOf(nothing)
	p.must(at, fields{"sub": "ann", "client_id": "shop", "family": family, "sid": ""}).warnedOf("")
	p.refresh(unnamed.text("data.refresh_token")).fails(400, "invalid_grant")
	p.refresh(laptop).ok()

	for _, sid := range []any{7, strings.Repeat("s", 256)} {
		p.must(consentAt, loginWith(fields{"sid": sid})).warnedOf("only by its 'family'")
	}
}

func TestClaimsThatStayWithALogin(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	perLogin := ordersProfile().with(fields{"claims": fields{"per_login": []string{"org"}}})
	refreshed := func(token *string) answer {
		t.Helper()
		a := p.refresh(*token).ok().warnedOf("")
		*token = a.text("refresh_token")
		return a.payloadAt("access_token")
	}
	_, early := p.login(loginWith(fields{"org": "early", "role": "clerk"}))
	p.must(accessProfileAt, perLogin)
	refreshed(&early).has("org", "early") // still a right of the grant

	north := p.must(consentAt, loginWith(fields{"org": "north", "role": "clerk"})).warnedOf("to this client: org").text("data.refresh_token")
	p.must(consentAt, loginWith(fields{"org": "south", "role": "clerk"})).warnedOf("")
	p.must("jwt/grant/acme", fields{"client_id": "shop", "sub": "ann", "scope": "orders:read", "claims": fields{"role": "boss"}})
	refreshed(&north).has("org", "north", "role", "boss")
	refreshed(&early).has("org", "")

	replace := fields{"client_id": "shop", "sub": "ann", "scope": "orders:read", "claims": fields{"org": "west"}}
	p.root("POST", "jwt/grant/acme", replace).refused(400, wire.BadRequest, "per_login")
	p.must(clientsAt+"shop", publicClient().with(fields{"profiles": []string{"access", "stock"}}))
	p.must("jwt/grant/acme", replace) // it is a right under the other profile
	refreshed(&north).has("org", "north")
	p.must(accessProfileAt, ordersProfile())
	refreshed(&north).has("org", "north")
	refreshed(&early).has("org", "west")
}

func TestClientIntrospectsItsOwnRefreshToken(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.policy("web", `path "jwt/introspect/acme" { capabilities = ["update"] }`)
	secret := basicAuth("web", p.secret)
	ask := func(token string) answer { return p.form("introspect", fields{"token": token}, secret...).ok() }
	refresh := func(token string) answer {
		return p.form("token", refreshOf(token).with(fields{"client_id": nil}), secret...).ok()
	}
	_, first := p.login(loginOf("ann").with(fields{"client_id": "web"}))
	ask(first).has("active", "true", "sub", "ann", "client_id", "web", "scope", "orders:read orders:write", "token_type", "", "aud", "").wroteNothing()
	second := refresh(first).text("refresh_token")
	ask(first).has("active", "true")
	refresh(first).notes("vouched", "true")
	newest := refresh(second).text("refresh_token")
	ask(first).has("active", "false").wroteNothing()

	_, others := p.login(loginOf("ann"))
	ask(others).has("active", "false")
	ask(p.must(consentAt, codeLoginOf("ann").with(fields{"client_id": "web"})).text("data.code")).has("active", "false")
	p.form("introspect", fields{"token": newest}, wire.HeaderToken, rootToken).has("active", "false")

	// A caller that may be checking what a user sent as an access token must not accept it.
	p.form("introspect", fields{"token": newest, "audience": "api://orders"}, secret...).has("active", "false")
	p.must("identity/applications/web", fields{"policies": "web", "metadata": fields{"introspect_audience": "api://orders"}})
	ask(newest).has("active", "false")
	p.must("identity/applications/shop", fields{"policies": "web"})
	id, secretID := p.role("backend", fields{"application": "shop"})
	backend := p.must("auth/approle/login", fields{"role_id": id, "secret_id": secretID}).text("auth.client_token")
	p.form("introspect", fields{"token": others}, wire.HeaderToken, backend).ok().has("active", "false")
}
