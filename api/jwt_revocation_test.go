package api_test

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

// Each kind of revocation ends its own tokens, and no others.
func TestRevocationsOfGrants(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	asOperator := func(body fields) {
		p.Post("jwt/revoke/acme", body).WantOK().WantValue("data.effective", "everywhere")
	}

	for _, c := range []struct {
		sub    string
		revoke func(sub, token string)
		// Whether it ends the user's second login at shop, the login at web, and another user's at shop.
		second, web, other bool
		grants             string // client of the user's first grant afterwards
	}{
		{
			"grant",
			func(sub, _ string) { asOperator(fields{"sub": sub, "client_id": "shop"}) },
			true,
			false,
			false,
			"web",
		},
		{"user", func(sub, _ string) { asOperator(fields{"sub": sub}) }, true, true, false, "shop"},
		{
			"token",
			func(_, token string) { asOperator(fields{"token": `{"refresh_token": "` + token + `"}`}) },
			false,
			false,
			false,
			"shop",
		},
		{"logout", func(_, token string) {
			p.postForm("revoke", fields{"client_id": "shop", "token": token + "\n", "token_type_hint": "access_token"}).
				WantOK()
		}, false, false, false, "shop"},
		{"client", func(_, _ string) { asOperator(fields{"client_id": "shop"}) }, true, false, true, "shop"},
	} {
		access, token := p.login(loginRequest(c.sub))
		_, second := p.login(loginRequest(c.sub))
		webAccess, web := p.login(loginRequest(c.sub).With(fields{"client_id": "web"}))
		otherAccess, other := p.login(loginRequest(c.sub + "'s neighbor"))
		c.revoke(c.sub, token)
		p.refresh(token).WantOAuthError(400, "invalid_grant").WantAuditField("reason", "ended").WantNoWrite()
		p.verify(access).WantValue("data.reason", "revoked")
		p.grants(c.sub).WantValue("data.grants.0.client_id", c.grants)
		got := [...]bool{
			p.refresh(second).Code != 200,
			p.postForm("token", refreshForm(web).With(fields{
				"client_id":     "web",
				"client_secret": p.secret,
			})).Code != 200,
			p.verify(webAccess).Value("data.reason") != "",
			p.refresh(other).Code != 200, p.verify(otherAccess).Value("data.reason") != "",
		}
		if want := [...]bool{c.second, c.web, c.web, c.other, c.other}; got != want {
			t.Errorf("%s: ended %v, want %v", c.sub, got, want)
		}
	}
}

func TestRevocationEndpointOfAnIssuer(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	access, token := p.login(loginRequest("ann"))
	webAccess, web := p.login(loginRequest("ann").With(fields{"client_id": "web"}))
	p.revoke("").WantOAuthError(400, "invalid_request")

	for _, unknown := range []string{"nonsense", token[:len(token)-4]} {
		p.revoke(unknown).WantOK().WantNoWrite()
	}

	// Anybody can give a public client's name, so its application's policies grant it nothing.
	p.WritePolicy("shop", `path "jwt/*" { capabilities = ["update"] }`)
	p.revoke(web).WantOAuthError(400, "unauthorized_client").WantNoWrite()
	p.revoke(webAccess).WantOAuthError(400, "unauthorized_client").WantNoWrite()
	p.postForm("revoke", fields{"token": token}, basicAuth("web", p.secret)...).
		WantOAuthError(400, "unauthorized_client")

	p.revoke(access).WantOK() // an access token ends no family
	p.verify(access).WantValue("data.reason", "revoked")
	token = p.refresh(token).WantOK().Value("refresh_token")
	p.revoke(token).WantOK()
	p.revoke(token).WantOK().WantNoWrite() // or it would revoke the access tokens of later logins
	p.Post("jwt/revoke/acme", fields{"token": token}).WantOK().WantValue("data.expired", "true").WantNoWrite()

	code := p.code("bob")
	p.postForm("revoke", fields{"token": code}, wire.HeaderToken, resttest.RootToken).WantOK()
	p.postForm("token", exchangeForm(code)).WantOAuthError(400, "invalid_grant")
	p.postForm("revoke", fields{"token": web}, basicAuth("web", p.secret)...).WantOK()
	p.verify(webAccess).WantValue("data.reason", "revoked")
}

func TestEndOneLogin(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const at, nothing = "jwt/revoke/acme", "nothing was revoked"
	_, laptop := p.login(loginWith(fields{"sid": "laptop"}))
	access, phone := p.login(loginWith(fields{"sid": "phone"}))
	p.login(loginWith(fields{"sid": "phone"}).With(fields{"client_id": "web"}))
	unnamed := p.Post(consentPath, loginRequest("ann")).WantOK()
	family := unnamed.Value("data.family")
	p.grants("ann").
		WantValue("data.grants.0.logins.0.sid", "laptop").
		WantValue("data.grants.0.logins.1.sid", "phone").
		WantValue("data.grants.0.logins.2.family", family).
		WantValue("data.grants.1.logins.0.sid", "phone")

	for text, body := range map[string]string{
		"exactly one of 'sid' and 'family'": `{"sub":"ann","sid":""}`,
		"or omit both":                      `{"sub":"ann","client_id":"shop","family":null}`,
		"set exactly one":                   `{"sub":"ann","sid":"a","family":"` + family + `"}`,
		"require 'sub'":                     `{"sid":"phone","client_id":"shop"}`,
		"any other field":                   `{"sub":"ann","sid":"phone","issued_before":5}`,
		"16 hexadecimal":                    `{"sub":"ann","family":"abcd"}`,
		"at most 255":                       `{"sub":"ann","sid":"` + strings.Repeat("s", 256) + `"}`,
	} {
		p.Post(at, body).WantError(400, wire.BadRequest, "").WantMessage(text).WantNoWrite()
	}

	p.Post(at, fields{"batch_input": []fields{{"sub": "ann", "sid": ""}}}).
		WantOK().
		WantValue("data.batch_results.0.code", "bad_request").
		WantNoWrite()
	p.Post(at, fields{"sub": "bob", "family": family}).
		WantOK().
		WantWarning(nothing).
		WantValue("data.expired", "true").
		WantNoWrite()
	p.Post(at, fields{"sub": "ann", "sid": "tablet"}).WantOK().WantWarning("some logins have no sid").WantNoWrite()

	end := func() *resttest.Response {
		return p.WithHeaders(wire.HeaderIdempotencyKey, "0123456789abcdef").
			Post(at, fields{"sub": "ann", "sid": "phone"}).
			WantOK()
	}

	end().WantNoWarnings().WantValue("data.expired", "")
	end().WantWarning("is a retry")
	p.verify(access).WantValue("data.reason", "revoked")
	p.refresh(phone).WantOAuthError(400, "invalid_grant")
	p.grants("ann").WantValue("data.grants.0.refresh_tokens", "2").WantValue("data.grants.1.logins", "[]")

	p.Post(at, fields{"sub": "ann", "client_id": "web", "family": family}).WantOK().WantWarning(nothing)
	p.Post(at, fields{"sub": "ann", "client_id": "shop", "family": family, "sid": ""}).WantOK().WantNoWarnings()
	p.refresh(unnamed.Value("data.refresh_token")).WantOAuthError(400, "invalid_grant")
	p.refresh(laptop).WantOK()

	for _, sid := range []any{7, strings.Repeat("s", 256)} {
		p.Post(consentPath, loginWith(fields{"sid": sid})).WantOK().WantWarning("only by its 'family'")
	}
}

func TestRefreshTokenAtTheEndOfASentence(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	_, token := p.login(loginRequest("ann"))
	token = p.refresh(token + ".").WantOK().Value("refresh_token")
	p.postForm("revoke", fields{"client_id": "shop", "token": token + "."}).WantOK()
	p.refresh(token).WantOAuthError(400, "invalid_grant").WantAuditField("reason", "ended")
}

// Anybody can give a public client's name, so only its live tokens count toward its limit.
func TestDeadTokensUseNoQuotaOfAPublicClient(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	_, dead := p.login(loginRequest("ann"))
	p.revoke(dead).WantOK()
	others := p.clientCredentials(nil).WantOK().Value("access_token")
	access, live := p.login(loginRequest("bob"))
	p.Post("sys/quotas/rate-limit/q", fields{
		"path":     "jwt/revocation/acme",
		"per":      "application",
		"rate":     1,
		"interval": "24h",
	}).
		WantOK()

	for range 2 {
		p.revoke(dead).WantOK()
		p.revoke(others).WantOAuthError(400, "unauthorized_client")
	}

	p.revoke(access).WantOK()
	p.revoke(live).WantOAuthError(429, "temporarily_unavailable").WantNoWrite()
}

func TestRevocationWarningsRevealNothingToOtherCallers(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(fields{"subject": "^user:"})).WantOK()
	p.Delete("jwt/issuers/acme/profiles/stock").WantOK()
	p.WritePolicy("revoker", `path "jwt/revoke/acme" { capabilities = ["update"] }`)
	token := p.CreateToken(fields{"policies": []string{"revoker"}})
	p.Post("jwt/revoke/acme", fields{"sub": "ann", "client_id": "shop"}).
		WantOK().
		WantWarning("had no grant").
		WantWarning("doesn't match the subject pattern")
	p.As(token).Post("jwt/revoke/acme", `{"sub":"ann","client_id":"shop"}`).WantOK().WantNoWarnings()
}

func TestRevokingWhatIsGoneSucceeds(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	access, refresh := p.login(loginRequest("ann"))

	for range 2 {
		p.Delete(clientsPath + "shop").WantOK()
		p.Delete("jwt/issuers/acme/profiles/access").WantOK()
		for _, what := range []fields{{"token": access}, {"token": refresh}, {"sub": "ann", "client_id": "shop"}} {
			p.Post("jwt/revoke/acme", what).WantOK()
		}
	}

	// Some time after a rotation, the issuer has forgotten the key of a token.
	withoutKey := func(iss string, exp int64) fields {
		part := func(v fields) string { return base64.RawURLEncoding.EncodeToString(resttest.Marshal(t, v)) }
		return fields{
			"token": part(fields{"alg": "ES256", "kid": "gone"}) + "." + part(fields{"iss": iss, "exp": exp}) +
				access[strings.LastIndex(access, "."):],
		}
	}

	const iss = "https://signet.example/issuers/acme"
	p.Post("jwt/revoke/acme", withoutKey(iss, 1e9)).WantOK().WantValue("data.expired", "true").WantNoWrite()
	p.Post("jwt/revoke/acme", withoutKey(iss, 9e9)).
		WantError(400, wire.BadRequest, "").
		WantMessage("not a token of the issuer")
	p.Post("jwt/revoke/acme", withoutKey("https://other.example", 1e9)).
		WantError(400, wire.BadRequest, "").
		WantMessage("another issuer's")

	token := p.Post("jwt/sign/acme/stock", fields{"sub": "bob"}).WantOK().Value("data.token")
	kid := p.verify(token).Value("data.header.kid")
	p.Post("jwt/compromise/acme", fields{"kid": kid}).WantOK()
	p.Post("jwt/issuers/acme/state", fields{"kid": kid, "state": "destroyed"}).WantOK()
	p.Post("jwt/revoke/acme", fields{"token": access}).WantOK().WantValue("data.expired", "true")
}
