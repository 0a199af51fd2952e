package api

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

const (
	mayAuthorize = `path "jwt/authorize/acme" { capabilities = ["update"] } path "jwt/introspect/acme" { capabilities = ["update"] } `
	mayUnwrap    = `path "jwt/unwrap/acme" { capabilities = ["update"] } `
)

func opaqueProfile() fields { return openIDProfile().with(fields{"format": "opaque"}) }

// newOpaqueProvider returns a provider whose profile access makes opaque tokens.
func newOpaqueProvider(t *testing.T) *provider {
	t.Helper()
	p := newProvider(t)
	p.must(accessProfileAt, opaqueProfile())
	return p
}

func (p *provider) signed(profile string, more fields) string {
	p.t.Helper()
	return p.must("jwt/sign/acme/"+profile, fields{"sub": "ann"}.with(more)).text("data.token")
}

// gatewayWith returns a token that has only this policy, which is named gateway.
func (p *provider) gatewayWith(policy string) string {
	p.t.Helper()
	p.policy("gateway", policy)
	return p.must("auth/token/create", fields{"policies": []string{"gateway"}}).text("auth.client_token")
}

func (p *provider) authorize(gateway, query string, headers ...string) answer {
	return p.send("GET", "/v1/jwt/authorize/acme"+query, "", append([]string{wire.HeaderToken, gateway}, headers...)...)
}

func (p *provider) introspect(caller, token string, headers ...string) answer {
	return p.form("introspect", fields{"token": token}, append([]string{wire.HeaderToken, caller}, headers...)...)
}

func (p *provider) unwrap(token string) string {
	p.t.Helper()
	return p.authorize(rootToken, "?jwt=1", "Authorization", "Bearer "+token).ok().Header().Get("X-Signet-Token")
}

func TestOpaqueTokensAreIssuedAndTakenEverywhere(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)
	granted, refresh := p.login(openIDLoginOf("ann"))
	refreshed := p.refresh(refresh).ok()
	refreshed.payloadAt("id_token").has("sub", "ann")
	p.userInfo(granted).ok().has("email", "a@example.com", "role", "")
	for name, token := range map[string]string{
		"sign": p.signed("access", nil), "grant": granted, "refresh": refreshed.text("access_token"),
		"batch":              p.must("jwt/sign/acme/access", fields{"batch_input": []fields{{"sub": "ann"}}}).text("data.batch_results.0.token"),
		"code":               p.form("token", exchangeOf(p.code("ann"))).ok().text("access_token"),
		"client_credentials": p.own(fields{"resource": "api://orders"}).ok().text("access_token"),
	} {
		sealed, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(token, "sgo."))
		if err != nil || len(token)%256 != 0 || strings.Contains(string(sealed), "eyJhbGci") {
			t.Fatalf("%s: %q is no opaque token", name, token)
		}
		verdict := p.must("jwt/verify/acme", fields{"token": token, "profile": "access", "explain": true}).
			has("data.active", "true", "data.claims.aud", "api://orders", "data.token_type", "").says("data.checks.0.message", "opaque")
		jti := verdict.text("data.claims.jti")
		p.introspect(rootToken, token).has("active", "true", "jti", jti, "token_type", "Bearer")
		if h := p.authorize(rootToken, "", "Authorization", "Bearer "+token).ok().notes("unwrapped", "").Header(); h.Get("X-Signet-Jti") != jti || h["X-Signet-Token"] != nil {
			t.Errorf("%s: the gateway got %v", name, h)
		}
		jwt := p.unwrap(token)
		p.verify(jwt).has("data.claims.jti", jti)
		if strings.Contains(verdict.Body.String(), jwt[strings.LastIndex(jwt, "."):]) || strings.Contains(p.auditLog(), token[:60]) {
			t.Errorf("%s: the verdict has the signature, or the log the token", name)
		}
	}
}

func TestOpaqueTokensAreRevoked(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)
	for name, revoke := range map[string]func(token string){
		"by an operator": func(token string) { p.must("jwt/revoke/acme", fields{"token": token}) },
		"by its client":  func(token string) { p.revoke(token).ok() },
		"pasted":         func(token string) { p.revoke("Authorization: Bearer " + token + "\n").ok() },
		"wrapped":        func(token string) { p.revoke(wrapAt(76, token)).ok() },
		"by its JWT":     func(token string) { p.must("jwt/revoke/acme", fields{"token": p.unwrap(token)}) },
	} {
		token, _ := p.login(loginOf(strings.ReplaceAll(name, " ", "-")))
		jwt := p.unwrap(token)
		revoke(token)
		p.verify(token).has("data.reason", "revoked")
		p.verify(jwt).has("data.reason", "revoked")
	}
	token := p.signed("access", nil)
	p.revoke(token).refused(400, wire.WrongClient, "")
	p.revoke(token+" "+p.signed("access", nil)).refused(400, wire.BadRequest, "more than one token")
	p.revoke(token[:300]).ok().warnedOf("nothing was revoked: the opaque token is truncated")
	p.root("POST", "jwt/revoke/acme", fields{"token": token[:300]}).refused(400, wire.BadRequest, "truncated")
	p.root("POST", "jwt/revoke/acme", fields{"jti": token}).refused(400, wire.BadRequest, "looks like a token")
	p.must("jwt/verify/acme", fields{"token": token, "single_use": true}).has("data.active", "true")
	p.verify(token).has("data.reason", "replayed")
}

func TestOpaqueTokensThatDoNotOpen(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)
	token := p.signed("access", nil)
	p.must("jwt/issuers/other", fields{"issuer": "https://other.example"})
	p.must("jwt/issuers/other/profiles/access", opaqueProfile())
	_, refresh := p.login(loginOf("ann"))
	changed := token[:40] + map[bool]string{true: "B", false: "A"}[token[40] == 'A'] + token[41:]
	for _, c := range []struct{ name, token, reason, check, warning string }{
		{"changed", changed, "bad_signature", "can't be decrypted", ""},
		{"another issuer's", p.must("jwt/sign/other/access", fields{"sub": "ann"}).text("data.token"), "bad_signature", "can't be decrypted", ""},
		{"cut at a step", token[:256], "bad_signature", "can't be decrypted", ""},
		{"cut", token[:len(token)-1], "malformed", "truncated", "truncated"},
		{"the prefix alone", "sgo.", "malformed", "truncated", ""},
		{"a refresh token renamed", "sgo." + refresh[4:], "", "", "*"},
		{"line breaks", token[:100] + strings.Repeat("\n", 256) + token[100:], "malformed", "contains extra text", "white space"},
		{"quoted", `"` + token + `"`, "malformed", "not a well-formed", "in quotes"},
	} {
		a := p.must("jwt/verify/acme", fields{"token": c.token, "explain": true}).has("data.active", "false")
		if c.reason != "" {
			a.has("data.reason", c.reason).says("data.checks", c.check).warnedOf(c.warning)
		}
		p.authorize(rootToken, "?jwt=1", "Authorization", "Bearer "+c.token).challengedWith(401, `error="invalid_token"`)
	}
	p.must("jwt/decrypt/acme", fields{"token": token}).has("data.reason", "malformed").warnedOf("use jwt/verify")
	p.refresh(token).fails(400, "invalid_grant").says("error_description", "an opaque access token")
	p.send("GET", "/v1/sys/mounts", "", wire.HeaderToken, token).says("errors", "is an opaque access token")
	p.root("POST", "jwt/verify/"+token[:100], fields{"token": "x"})
	if strings.Contains(p.auditLog(), token[:60]) {
		t.Error("a misplaced token is in the audit log")
	}
}

func TestOpaqueTokenOutlivesItsProfileAndARotation(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)
	token := p.signed("access", nil)
	p.must("jwt/rotate/acme", nil)
	p.must("sys/rotate", nil)
	p.root("DELETE", accessProfileAt, nil).ok()
	p.verify(token).has("data.active", "true")
	p.root("DELETE", "jwt/issuers/acme", nil).ok()
	p.must("jwt/issuers/acme/undelete", nil)
	p.verify(token).has("data.active", "true")
}

func TestOpaqueTokenLength(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)
	p.must(accessProfileAt, opaqueProfile().with(fields{"max_token_bytes": 1024}))
	lengths, refused := map[int]bool{}, 0
	for n := 0; n < 400; n += 10 {
		a := p.root("POST", "jwt/sign/acme/access", fields{"sub": "ann", "claims": fields{"n": strings.Repeat("n", n)}})
		if a.Code == 200 {
			lengths[len(a.text("data.token"))] = true
		} else if a.refused(400, wire.ClaimNotAllowed, "the profile allows only 1024"); strings.Contains(a.text("errors"), "opaque form") {
			refused++
		}
	}
	if len(lengths) != 2 || !lengths[768] || !lengths[1024] || refused == 0 {
		t.Errorf("lengths %v, and %d refusals of the opaque form", lengths, refused)
	}
	p.root("POST", consentAt, loginOf("ann").with(fields{"claims": fields{"n": strings.Repeat("n", 300)}})).refused(400, wire.ClaimNotAllowed, "opaque form").wroteNothing()
}

func TestClientLearnsNoClaimsOfAnOpaqueToken(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)
	p.policy("web", `path "jwt/sign/acme/*" { capabilities = ["update"] } `+mayAuthorize)
	web, login := basicAuth("web", p.secret), loginOf("ann").with(fields{"client_id": "web", "claims": fields{"risk": "high"}})
	access, refresh := p.login(login)
	silent := func(a answer) {
		t.Helper()
		if text := a.Body.String() + strings.Join(a.Header().Values(wire.HeaderWarning), ""); strings.Contains(text, "risk") || strings.Contains(text, `"ann"`) || strings.Contains(text, "tier") {
			t.Errorf("the client is told %s", text)
		}
	}
	silent(p.form("introspect", fields{"token": access}, web...).has("active", "true", "client_id", "web", "scope", "orders:read orders:write", "jti", "").warnedOf("can't see the claims"))
	silent(p.form("introspect", fields{"token": refresh}, web...).has("active", "true"))
	silent(p.form("introspect", fields{"token": access}, append(web, "Accept", mediaJWT)...).fails(403, "access_denied"))

	others, _ := p.login(loginOf("bob"))
	p.form("introspect", fields{"token": others}, web...).has("sub", "bob")

	p.must(accessProfileAt, opaqueProfile().with(fields{"claims": fields{"required": []string{"tier"}}}))
	silent(p.form("token", refreshOf(refresh).with(fields{"client_id": nil}), web...).fails(400, "invalid_grant").notes("claim", "tier"))
	silent(p.own(fields{"resource": "api://orders"}).fails(400, "unauthorized_client").notes("claim", "tier"))

	p.must("identity/applications/web", fields{"policies": "web", "metadata": fields{"introspect_audience": "api://orders"}})
	p.form("introspect", fields{"token": access}, web...).has("risk", "high")
}

func TestUnwrap(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)
	gateway, opaque, plain := p.gatewayWith(mayAuthorize+mayUnwrap), p.signed("access", nil), p.signed("stock", nil)
	for token, jwt := range map[string]string{opaque: p.unwrap(opaque), plain: plain} {
		for _, a := range []answer{
			p.authorize(gateway, "?jwt=1", "Authorization", "Bearer "+token),
			p.authorize(gateway, "/orders", "Authorization", "Bearer "+token, demandJWT, "1", demandAudience, p.verify(token).text("data.claims.aud")),
		} {
			// With an output, jwt/status would take the record for that of a new token.
			if got := a.ok().notes("unwrapped", "true").Header().Get("X-Signet-Token"); got != jwt || a.record().Output != "" {
				t.Errorf("the gateway got %q, with the record %+v", got, a.record())
			}
		}
		if a := p.introspect(gateway, token, "Accept", "Application/JWT; q=1").ok().notes("unwrapped", "true"); a.Body.String() != jwt || a.Header().Get("Content-Type") != mediaJWT {
			t.Errorf("introspection gave %v %s", a.Header(), a.Body)
		}
		p.introspect(gateway, token, "Accept", "application/jwt, application/json").has("active", "true").notes("unwrapped", "")
	}
	_, refresh := p.login(loginOf("ann"))
	for _, inactive := range []string{"x", opaque[:256], refresh} {
		if a := p.introspect(gateway, inactive, "Accept", mediaJWT).notes("unwrapped", ""); a.Code != 204 || a.Body.Len() != 0 {
			t.Errorf("an inactive token gave %d %s", a.Code, a.Body)
		}
	}
	// The end user chooses the query after a path, and may choose the headers without one.
	for _, a := range []answer{
		p.authorize(gateway, "/?jwt=1", "Authorization", "Bearer "+opaque, demandAudience, "api://orders").ok(),
		p.authorize(gateway, "", "Authorization", "Bearer "+opaque, demandJWT, "1").ok(),
		p.authorize(gateway, "?jwt=1&scope=admin", "Authorization", "Bearer "+opaque).challengedWith(403, "insufficient_scope"),
	} {
		if a.notes("unwrapped", "").Header()["X-Signet-Token"] != nil {
			t.Errorf("%d with %v", a.Code, a.Header())
		}
	}
	p.introspect(gateway, opaque, "Accept", mediaJWT, "X-Vault-Wrap-TTL", "60").refused(400, wire.WrappingUnsupported, "")
	p.authorize(gateway, "?jwt=true").refused(400, wire.BadRequest, "jwt must be 1")
}

func TestAttackUnwrapWithoutRight(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)
	token := p.signed("access", nil)
	both := func(t *testing.T, gateway string, before func()) {
		for _, ask := range []func() answer{
			func() answer { return p.authorize(gateway, "?jwt=1", "Authorization", "Bearer "+token) },
			func() answer { return p.introspect(gateway, token, "Accept", mediaJWT) },
		} {
			before()
			if a := ask().refused(403, wire.PermissionDenied, "update on jwt/unwrap/acme"); a.Header()["X-Signet-Token"] != nil || a.Header()["Www-Authenticate"] != nil || a.record().Outcome == audit.OutcomeOK {
				t.Errorf("%v, recorded as %+v", a.Header(), a.record())
			}
		}
	}
	t.Run("unwrap_without_right", func(t *testing.T) {
		for _, rule := range []string{
			"", `path "jwt/unwrap/other" { capabilities = ["update"] }`, `path "jwt/unwrap/acme" { capabilities = ["read"] }`,
			`path "jwt/*" { capabilities = ["update"] } path "jwt/unwrap/acme" { capabilities = ["deny"] }`,
			`path "jwt/unwrap/acme" { capabilities = ["update"] min_wrapping_ttl = "1m" }`,
		} {
			gateway := p.gatewayWith(mayAuthorize + rule)
			both(t, gateway, func() {})
			p.authorize(gateway, "?jwt=1").refused(403, wire.PermissionDenied, "jwt/unwrap/acme")
			p.authorize(gateway, "", "Authorization", "Bearer "+token).ok()
		}
	})
	t.Run("lost during the request", func(t *testing.T) {
		both(t, p.gatewayWith(mayAuthorize), func() {
			p.policy("gateway", mayAuthorize+mayUnwrap)
			p.meanwhile(string(audit.TypeRequest), "POST", "sys/policies/acl/gateway", fields{"policy": mayAuthorize})
		})
	})
}

func TestPolicyCheckKnowsUnwrap(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	for policy, warning := range map[string]string{
		mayUnwrap: "", `path "jwt/unwrap/*" { capabilities = ["update"] }`: "",
		`path "jwt/unwrap/acme" { capabilities = ["read"] }`:     "need update",
		`path "jwt/unwrap/acme/x" { capabilities = ["update"] }`: "nothing is served",
	} {
		p.must("sys/policies/acl/gateway", fields{"policy": policy}).warnedOf(warning)
	}
}
