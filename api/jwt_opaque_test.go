package api_test

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

const (
	mayAuthorize = `path "jwt/authorize/acme" { capabilities = ["update"] } path "jwt/introspect/acme" { ` +
		`capabilities = ["update"] } `
	mayUnwrap = `path "jwt/unwrap/acme" { capabilities = ["update"] } `
)

func opaqueProfile() fields { return openIDProfile().With(fields{"format": "opaque"}) }

// newOpaqueProvider returns a provider whose profile access makes opaque tokens.
func newOpaqueProvider(t *testing.T) *provider {
	t.Helper()
	p := newProvider(t)
	p.Post(accessProfilePath, opaqueProfile()).WantOK()
	return p
}

func (p *provider) unwrap(token string) string {
	p.T.Helper()
	return p.authorize(resttest.RootToken, "?jwt=1", "Authorization", "Bearer "+token).
		WantOK().
		Header().Get("X-Signet-Token")
}

func TestOpaqueTokensAreIssuedAndTakenEverywhere(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)

	granted, refresh := p.login(openIDLoginRequest("ann"))
	refreshed := p.refresh(refresh).WantOK()
	refreshed.Claims("id_token").WantValue("sub", "ann")
	p.userInfo(granted).WantOK().WantValue("email", "a@example.com").WantValue("role", "")

	for name, token := range map[string]string{
		"sign": p.sign("access", nil), "grant": granted, "refresh": refreshed.Value("access_token"),
		"batch": p.Post("jwt/sign/acme/access", fields{"batch_input": []fields{{"sub": "ann"}}}).
			WantOK().
			Value("data.batch_results.0.token"),
		"code":               p.postForm("token", exchangeForm(p.code("ann"))).WantOK().Value("access_token"),
		"client_credentials": p.clientCredentials(fields{"resource": "api://orders"}).WantOK().Value("access_token"),
	} {
		sealed, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(token, "sgo."))
		if err != nil {
			t.Fatalf("%s: decode the opaque token %q: %v", name, token, err)
		}
		if len(token)%256 != 0 {
			t.Errorf("%s: the token has %d characters, want a multiple of 256", name, len(token))
		}
		if strings.Contains(string(sealed), "eyJhbGci") {
			t.Errorf("%s: the token contains a readable JWT", name)
		}
		verdict := p.Post("jwt/verify/acme", fields{"token": token, "profile": "access", "explain": true}).
			WantOK().
			WantValue("data.active", "true").
			WantValue("data.claims.aud", "api://orders").
			WantValue("data.token_type", "").
			WantValueContains("data.checks.0.message", "opaque")
		jti := verdict.Value("data.claims.jti")
		p.introspect(resttest.RootToken, token).
			WantValue("active", "true").
			WantValue("jti", jti).
			WantValue("token_type", "Bearer")
		p.authorize(resttest.RootToken, "", "Authorization", "Bearer "+token).
			WantOK().
			WantAuditField("unwrapped", "").
			WantHeader("X-Signet-Jti", jti).
			WantNoHeader("X-Signet-Token")
		jwt := p.unwrap(token)
		p.verify(jwt).WantValue("data.claims.jti", jti)
		verdict.WantBodyOmits(jwt[strings.LastIndex(jwt, "."):])
		if strings.Contains(p.AuditLog(), token[:60]) {
			t.Errorf("%s: the audit log contains the token", name)
		}
	}
}

func TestOpaqueTokensAreRevoked(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)

	for name, revoke := range map[string]func(token string){
		"by an operator": func(token string) { p.Post("jwt/revoke/acme", fields{"token": token}).WantOK() },
		"by its client":  func(token string) { p.revoke(token).WantOK() },
		"pasted":         func(token string) { p.revoke("Authorization: Bearer " + token + "\n").WantOK() },
		"wrapped":        func(token string) { p.revoke(wrapAt(76, token)).WantOK() },
		"by its JWT":     func(token string) { p.Post("jwt/revoke/acme", fields{"token": p.unwrap(token)}).WantOK() },
	} {
		token, _ := p.login(loginRequest(strings.ReplaceAll(name, " ", "-")))
		jwt := p.unwrap(token)
		revoke(token)
		p.verify(token).WantValue("data.reason", "revoked")
		p.verify(jwt).WantValue("data.reason", "revoked")
	}

	token := p.sign("access", nil)
	p.revoke(token).WantError(400, wire.WrongClient, "")
	p.revoke(token+" "+p.sign("access", nil)).WantError(400, wire.BadRequest, "").WantMessage("more than one token")
	p.revoke(token[:300]).WantOK().WantWarning("nothing was revoked: the opaque token is truncated")
	p.Post("jwt/revoke/acme", fields{"token": token[:300]}).WantError(400, wire.BadRequest, "").WantMessage("truncated")
	p.Post("jwt/revoke/acme", fields{"jti": token}).
		WantError(400, wire.BadRequest, "").
		WantMessage("looks like a token")
	p.Post("jwt/verify/acme", fields{"token": token, "single_use": true}).WantOK().WantValue("data.active", "true")
	p.verify(token).WantValue("data.reason", "replayed")
}

func TestOpaqueTokensThatDoNotOpen(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)

	token := p.sign("access", nil)
	p.Post("jwt/issuers/other", fields{"issuer": "https://other.example"}).WantOK()
	p.Post("jwt/issuers/other/profiles/access", opaqueProfile()).WantOK()
	_, refresh := p.login(loginRequest("ann"))
	changed := token[:40] + map[bool]string{true: "B", false: "A"}[token[40] == 'A'] + token[41:]

	for _, c := range []struct{ name, token, reason, check, warning string }{
		{"changed", changed, "bad_signature", "can't be decrypted", ""},
		{
			"another issuer's",
			p.Post("jwt/sign/other/access", fields{"sub": "ann"}).WantOK().Value("data.token"),
			"bad_signature",
			"can't be decrypted",
			"",
		},
		{"cut at a step", token[:256], "bad_signature", "can't be decrypted", ""},
		{"cut", token[:len(token)-1], "malformed", "truncated", "truncated"},
		{"the prefix alone", "sgo.", "malformed", "truncated", ""},
		{"a refresh token renamed", "sgo." + refresh[4:], "", "", "*"},
		{
			"line breaks",
			token[:100] + strings.Repeat("\n", 256) + token[100:],
			"malformed",
			"contains extra text",
			"white space",
		},
		{"quoted", `"` + token + `"`, "malformed", "not a well-formed", "in quotes"},
	} {
		resp := p.Post("jwt/verify/acme", fields{"token": c.token, "explain": true}).
			WantOK().
			WantValue("data.active", "false")
		if c.reason != "" {
			resp.WantValue("data.reason", c.reason).WantValueContains("data.checks", c.check).WantWarning(c.warning)
		}
		p.authorize(resttest.RootToken, "?jwt=1", "Authorization", "Bearer "+c.token).
			WantChallenge(401, `error="invalid_token"`)
	}

	p.Post("jwt/decrypt/acme", fields{"token": token}).
		WantOK().
		WantValue("data.reason", "malformed").
		WantWarning("use jwt/verify")
	p.refresh(token).
		WantOAuthError(400, "invalid_grant").
		WantValueContains("error_description", "an opaque access token")
	p.As(token).Get("sys/mounts").WantValueContains("errors", "is an opaque access token")
	p.Post("jwt/verify/"+token[:100], fields{"token": "x"})
	if strings.Contains(p.AuditLog(), token[:60]) {
		t.Error("a misplaced token is in the audit log")
	}
}

func TestOpaqueTokenOutlivesItsProfileAndARotation(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)

	token := p.sign("access", nil)
	p.Post("jwt/rotate/acme", "{}").WantOK()
	p.Post("sys/rotate", "{}").WantOK()
	p.Delete(accessProfilePath).WantOK()
	p.verify(token).WantValue("data.active", "true")
	p.Delete("jwt/issuers/acme").WantOK()
	p.Post("jwt/issuers/acme/undelete", "{}").WantOK()
	p.verify(token).WantValue("data.active", "true")
}

func TestOpaqueTokenLength(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)

	p.Post(accessProfilePath, opaqueProfile().With(fields{"max_token_bytes": 1024})).WantOK()
	lengths, refused := map[int]bool{}, 0

	for n := 0; n < 400; n += 10 {
		resp := p.Post("jwt/sign/acme/access", fields{"sub": "ann", "claims": fields{"n": strings.Repeat("n", n)}})
		if resp.Code == 200 {
			lengths[len(resp.Value("data.token"))] = true
			continue
		}

		resp.WantError(400, wire.ClaimNotAllowed, "").WantMessage("the profile allows only 1024")
		if strings.Contains(resp.Value("errors"), "opaque form") {
			refused++
		}
	}
	resttest.WantEqual(t, "the set of lengths", lengths, map[int]bool{768: true, 1024: true})
	if refused == 0 {
		t.Error("no token was rejected for the length of its opaque form")
	}

	p.Post(consentPath, loginRequest("ann").With(fields{"claims": fields{"n": strings.Repeat("n", 300)}})).
		WantError(400, wire.ClaimNotAllowed, "").
		WantMessage("opaque form").
		WantNoWrite()
}

func TestClientLearnsNoClaimsOfAnOpaqueToken(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)

	p.WritePolicy("web", `path "jwt/sign/acme/*" { capabilities = ["update"] } `+mayAuthorize)
	web := basicAuth("web", p.secret)
	login := loginRequest("ann").With(fields{"client_id": "web", "claims": fields{"risk": "high"}})
	access, refresh := p.login(login)
	silent := func(resp *resttest.Response) {
		t.Helper()
		text := resp.Body.String() + strings.Join(resp.Header().Values(wire.HeaderWarning), "")
		for _, hidden := range []string{"risk", `"ann"`, "tier"} {
			if strings.Contains(text, hidden) {
				t.Errorf("the response reveals %s: %s", hidden, text)
			}
		}
	}

	silent(p.postForm("introspect", fields{"token": access}, web...).
		WantValue("active", "true").
		WantValue("client_id", "web").
		WantValue("scope", "orders:read orders:write").
		WantValue("jti", "").
		WantWarning("can't see the claims"))
	silent(p.postForm("introspect", fields{"token": refresh}, web...).WantValue("active", "true"))
	silent(p.postForm("introspect", fields{"token": access}, append(web, "Accept", mediaJWT)...).
		WantOAuthError(403, "access_denied"))

	others, _ := p.login(loginRequest("bob"))
	p.postForm("introspect", fields{"token": others}, web...).WantValue("sub", "bob")

	p.Post(accessProfilePath, opaqueProfile().With(fields{"claims": fields{"required": []string{"tier"}}})).WantOK()
	silent(p.postForm("token", refreshForm(refresh).With(fields{"client_id": nil}), web...).
		WantOAuthError(400, "invalid_grant").
		WantAuditField("claim", "tier"))
	silent(p.clientCredentials(fields{"resource": "api://orders"}).
		WantOAuthError(400, "unauthorized_client").
		WantAuditField("claim", "tier"))

	p.Post("identity/applications/web", fields{
		"policies": "web",
		"metadata": fields{"introspect_audience": "api://orders"},
	}).
		WantOK()
	p.postForm("introspect", fields{"token": access}, web...).WantValue("risk", "high")
}

func TestUnwrap(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)

	gateway := p.TokenWithPolicy("gateway", mayAuthorize+mayUnwrap)
	opaque := p.sign("access", nil)
	plain := p.sign("stock", nil)

	for token, jwt := range map[string]string{opaque: p.unwrap(opaque), plain: plain} {
		for _, resp := range []*resttest.Response{
			p.authorize(gateway, "?jwt=1", "Authorization", "Bearer "+token),
			p.authorize(gateway, "/orders", "Authorization", "Bearer "+token, demandJWT, "1", demandAudience,
				p.verify(token).Value("data.claims.aud")),
		} {
			// With an output, jwt/status would take the record for that of a new token.
			resp.WantOK().WantAuditField("unwrapped", "true").WantHeader("X-Signet-Token", jwt)
			resp.WantEqual("the audited output", resp.Record().Output, "")
		}
		resp := p.introspect(gateway, token, "Accept", "Application/JWT; q=1").
			WantOK().
			WantAuditField("unwrapped", "true")
		resp.WantEqual("the body", resp.Body.String(), jwt)
		resp.WantHeader("Content-Type", mediaJWT)
		p.introspect(gateway, token, "Accept", "application/jwt, application/json").
			WantValue("active", "true").
			WantAuditField("unwrapped", "")
	}

	_, refresh := p.login(loginRequest("ann"))

	for _, inactive := range []string{"x", opaque[:256], refresh} {
		resp := p.introspect(gateway, inactive, "Accept", mediaJWT).WantAuditField("unwrapped", "")
		resp.WantStatus(204)
		resp.WantEqual("the body", resp.Body.String(), "")
	}

	// The end user chooses the query after a path, and may choose the headers without one.
	for _, resp := range []*resttest.Response{
		p.authorize(gateway, "/?jwt=1", "Authorization", "Bearer "+opaque, demandAudience, "api://orders").WantOK(),
		p.authorize(gateway, "", "Authorization", "Bearer "+opaque, demandJWT, "1").WantOK(),
		p.authorize(gateway, "?jwt=1&scope=admin", "Authorization", "Bearer "+opaque).
			WantChallenge(403, "insufficient_scope"),
	} {
		resp.WantAuditField("unwrapped", "").WantNoHeader("X-Signet-Token")
	}

	p.introspect(gateway, opaque, "Accept", mediaJWT, "X-Vault-Wrap-TTL", "60").
		WantError(400, wire.WrappingUnsupported, "")
	p.authorize(gateway, "?jwt=true").WantError(400, wire.BadRequest, "").WantMessage("jwt must be 1")
}

func TestAttackUnwrapWithoutRight(t *testing.T) {
	t.Parallel()
	p := newOpaqueProvider(t)

	token := p.sign("access", nil)
	both := func(p *provider, gateway string, before func()) {
		p.T.Helper()
		for _, ask := range []func() *resttest.Response{
			func() *resttest.Response { return p.authorize(gateway, "?jwt=1", "Authorization", "Bearer "+token) },
			func() *resttest.Response { return p.introspect(gateway, token, "Accept", mediaJWT) },
		} {
			before()
			resp := ask().WantError(403, wire.PermissionDenied, "").WantMessage("update on jwt/unwrap/acme")
			resp.WantNoHeader("X-Signet-Token")
			resp.WantNoHeader("WWW-Authenticate")
			if resp.Record().Outcome == audit.OutcomeOK {
				resp.Errorf("the audited outcome is ok, want a failure")
			}
		}
	}

	t.Run("unwrap_without_right", func(t *testing.T) {
		p := &provider{Client: p.For(t)}
		for _, rule := range []string{
			"", `path "jwt/unwrap/other" { capabilities = ["update"] }`,
			`path "jwt/unwrap/acme" { capabilities = ["read"] }`,
			`path "jwt/*" { capabilities = ["update"] } path "jwt/unwrap/acme" { capabilities = ["deny"] }`,
			`path "jwt/unwrap/acme" { capabilities = ["update"] min_wrapping_ttl = "1m" }`,
		} {
			gateway := p.TokenWithPolicy("gateway", mayAuthorize+rule)
			both(p, gateway, func() {})
			p.authorize(gateway, "?jwt=1").WantError(403, wire.PermissionDenied, "").WantMessage("jwt/unwrap/acme")
			p.authorize(gateway, "", "Authorization", "Bearer "+token).WantOK()
		}
	})

	t.Run("lost during the request", func(t *testing.T) {
		p := &provider{Client: p.For(t)}
		both(p, p.TokenWithPolicy("gateway", mayAuthorize), func() {
			p.WritePolicy("gateway", mayAuthorize+mayUnwrap)
			p.DoAfterRecord(audit.TypeRequest, "POST", "sys/policies/acl/gateway", fields{"policy": mayAuthorize})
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
		p.Post("sys/policies/acl/gateway", fields{"policy": policy}).WantOK().WantWarning(warning)
	}
}
