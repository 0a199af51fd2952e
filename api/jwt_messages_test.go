package api_test

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/testca"
)

func TestResourceMayBeRepeated(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(
		fields{"audience": []string{"a", "b", "c"}})).
		WantOK()
	post := func(body string) *resttest.Response {
		return p.Anonymous().WithHeaders(basicAuth("web", p.secret)...).WithHeaders("Content-Type",
			resttest.FormContent).Post("/issuers/acme/token", body)
	}

	refresh := func() string {
		_, token := p.login(loginRequest("ann").With(fields{"client_id": "web", "aud": []string{"a", "b", "c"}}))
		return "grant_type=refresh_token&refresh_token=" + token + "&"
	}

	const own = "grant_type=client_credentials&"

	for parameters, want := range map[string]string{
		"resource=a&resource=b": "[a b]", "audience=c&audience=a": "[c a]", "resource=a&resource=a&resource=": "a",
		"resource=a&resource=b&audience=b&audience=a": "[a b]", "resource=a&%72esource=b": "[a b]",
	} {
		for _, grant := range []string{own, refresh()} {
			p.verify(post(grant+parameters).WantOK().Value("access_token")).WantValue("data.claims.aud", want)
		}
	}

	var many string
	for i := range maxResources + 1 {
		many += fmt.Sprint("&resource=", i)
	}

	post(own+many).
		WantOAuthError(400, "invalid_target").
		WantError(400, wire.InvalidTarget, "").
		WantMessage("at most 64")
	post(own+"resource=a&resource=d").
		WantOAuthError(400, "invalid_target").
		WantError(400, wire.InvalidTarget, "").
		WantValueContains("error_description", "has the audience 'd'")
	post(own+"resource=a&resource=api://stock").
		WantOAuthError(400, "invalid_target").
		WantError(400, wire.InvalidTarget, "").
		WantMessage("no single profile")
	post(own+"resource=a&resource=b&audience=a").WantOAuthError(400, "invalid_request").WantMessage("differ")
	post(own+"scope=x&scope=y").
		WantOAuthError(400, "invalid_request").
		WantError(400, wire.BadRequest, "").
		WantMessage("'scope' is given more than once")
	post(own+own).
		WantOAuthError(400, "invalid_request").
		WantError(400, wire.BadRequest, "").
		WantMessage("'grant_type' is given more than once")
	post(refresh()+"resource=a&resource=b/").
		WantOAuthError(400, "invalid_target").
		WantError(400, wire.InvalidTarget, "").
		WantMessage("trailing slash")

	// An audience that the profile has lost is left out only if the client did not ask for it.
	named, unnamed := refresh(), refresh()
	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(fields{"audience": []string{"a"}})).
		WantOK()
	post(named+"resource=a&resource=b").WantOAuthError(400, "invalid_target")
	post(unnamed).WantOK().WantWarning("claims or audiences were left out")
}

func TestOAuthNearMisses(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	access, refresh := p.login(loginRequest("ann"))
	apiToken := p.CreateToken("{}")
	p.clientCredentials(fields{"scope": strings.Repeat("s", 200<<10)}).
		WantError(400, wire.InvalidScope, "").
		WantMessage("a scope of 204800 bytes, and the limit for one is 256")
	p.clientCredentials(fields{"scope": manyScopes(300)}).
		WantError(400, wire.InvalidScope, "").
		WantMessage("at most 256 scopes, but has 300")
	p.clientCredentials(fields{"scope": "orders:read\u00a0orders:write"}).WantMessage("U+00A0")
	p.clientCredentials(fields{"scope": "orders:read,orders:write"}).
		WantError(400, wire.InvalidScope, "").
		WantMessage("spaces, not commas")
	p.clientCredentials(fields{"scope": "orders:read+orders:write"}).
		WantError(400, wire.InvalidScope, "").
		WantMessage("encoded once too often")
	p.clientCredentials(fields{"scope": "openid"}).
		WantError(400, wire.InvalidScope, "").
		WantMessage("ID tokens require")
	p.clientCredentials(fields{"scope": "offline_access"}).WantWarning("without it")
	p.clientCredentials(fields{"scope": "Orders:Read"}).
		WantError(400, wire.InvalidScope, "").
		WantMessage("upper and lower case")
	p.clientCredentials(fields{"resource": "api://orders/"}).
		WantError(400, wire.InvalidTarget, "").
		WantMessage("a trailing slash")
	p.clientCredentials(fields{"resource": url.QueryEscape("api://orders")}).WantMessage("percent-encoding")
	p.clientCredentials(fields{"resource": "api://orders api://stock"}).
		WantError(400, wire.InvalidTarget, "").
		WantMessage("several values")
	p.clientCredentials(fields{"resource": "api://orders\u200b"}).
		WantError(400, wire.InvalidTarget, "").
		WantMessage("an invisible character")
	p.clientCredentials(fields{"resource": `"api://orders"`}).WantMessage("quotes")
	p.clientCredentials(fields{"expires_in": "60"}).WantWarning("parameters: [expires_in]")

	basic := func(plain string) []string {
		return []string{"Authorization", "Basic " + base64.StdEncoding.EncodeToString([]byte(plain))}
	}

	for text, headers := range map[string][]string{
		"doesn't identify a client":         nil,
		"a token does not":                  {"Authorization", "Bearer " + apiToken},
		"is not HTTP Basic":                 {"Authorization", "Basic web:" + p.secret},
		"name as client_id":                 basic(p.secret + ":web"),
		"contains a Signet token":           basic("web:" + apiToken),
		"unwrap it":                         basic("web:sgw.x"),
		"aren't allowed in a client's name": basic("'web':" + p.secret),
		"has no secret":                     basic("web:"),
		"must be URL-encoded as ":           basic("web:a+b"),
	} {
		p.postForm("token", fields{"grant_type": "client_credentials"}, headers...).
			WantOAuthError(401, "invalid_client").
			WantValue("code", string(wire.InvalidCredentials)).
			WantValueContains("error_description", text)
	}

	code := p.code("bob")
	p.refresh(code).
		WantOAuthError(400, "invalid_grant").
		WantError(400, wire.InvalidGrant, "").
		WantMessage("contains an authorization code")
	p.refresh(apiToken).
		WantOAuthError(400, "invalid_grant").
		WantError(400, wire.InvalidGrant, "").
		WantMessage("Signet's own API")
	p.postForm("token", exchangeForm(refresh)).
		WantOAuthError(400, "invalid_grant").
		WantError(400, wire.InvalidGrant, "").
		WantMessage("contains a refresh token")
	p.postForm("token", exchangeForm(code).With(fields{"code_verifier": pkceChallenge})).
		WantOAuthError(400, "invalid_grant").
		WantError(400, wire.InvalidGrant, "").
		WantMessage("the challenge itself")
	p.postForm("token", exchangeForm(code).With(fields{"redirect_uri": redirectURI + "?code=x"})).
		WantOAuthError(400, "invalid_grant").
		WantError(400, wire.InvalidGrant, "").
		WantMessage("its query")
	p.Post(consentPath, codeLoginRequest("bob").With(fields{
		"redirect_uri": strings.Replace(redirectURI, "https", "http", 1),
	})).
		WantError(400, wire.BadRequest, "redirect_uri").
		WantMessage("http and https")
	p.postForm("revoke", fields{"client_id": "shop", "token": apiToken}).WantOK().WantWarning("nothing was revoked")
	p.postForm("introspect", fields{"token": "Bearer " + access}, wire.HeaderToken, resttest.RootToken).
		WantValue("active", "true")
	p.postForm("introspect", fields{"token": refresh}, wire.HeaderToken, resttest.RootToken).
		WantValue("active", "false").
		WantWarning("refresh token")
	p.Anonymous().Get("/issuers/acme/token").
		WantError(405, wire.MethodNotAllowed, "").
		WantValueContains("error_description", "send a form with POST")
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
	const signPath = "jwt/sign/acme/access"
	access, refresh := p.login(loginRequest("ann"))
	apiToken := p.CreateToken("{}")
	p.Post("jwt/issuers/acme/profiles/id", fields{"typ": "JWT"}).WantOK()

	for text, request := range map[string]fields{
		"'Bearer ' in front": {"token": "Bearer " + access},
		"a line break":       {"token": access + "\n"},
		"in quotes":          {"token": `"` + access + `"`},
		"a refresh token":    {"token": refresh},
		"Signet's own API":   {"token": apiToken},
		"an ID token": {
			"token":   p.Post("jwt/sign/acme/id", "{}").WantOK().Value("data.token"),
			"profile": "access",
		},
		"a trailing slash": {"token": access, "audience": "api://orders/"},
		"not commas":       {"token": access, "scope": "orders:read,orders:write"},
	} {
		p.Post("jwt/verify/acme", request).WantOK().WantValue("data.active", "false").WantOK().WantWarning(text)
	}

	for text, request := range map[string]fields{
		"the request's 'sub' field": {"claims": fields{"sub": "ann"}},
		"set 'ttl' instead":         {"sub": "ann", "claims": fields{"exp": 1}},
		"a delay, not a time":       {"sub": "ann", "nbf": 1_790_000_000},
		"not commas":                {"sub": "ann", "scope": "orders:read,orders:write"},
		"one space between them":    {"sub": "ann", "scope": "orders:read "},
		"a trailing slash":          {"sub": "ann", "aud": "api://orders/"},
	} {
		p.Post(signPath, request).WantError(400, wire.ClaimNotAllowed, "").WantMessage(text)
	}

	p.Post(signPath, fields{"subject": "ann"}).
		WantError(400, wire.UnknownField, "").
		WantMessage("accepts these: aud, batch_input, claims, context, nbf, scope, sub, ttl")
	p.WithHeaders("Content-Type", resttest.FormContent).Post(signPath, "sub=ann").
		WantError(400, wire.InvalidJSON, "").
		WantMessage("the body is a form")
	p.Post("jwt/revoke/acme", fields{"token": apiToken}).WantError(400, wire.BadRequest, "").WantMessage("under auth/")
	p.Post("jwt/issuers/new", fields{"issuer": "https://new.example\u200b"}).
		WantError(400, wire.BadRequest, "issuer").
		WantMessage("U+200B")

	p.Post("jwt/issuers/acme/state", fields{"version": 1, "state": "suspended"}).WantOK()
	p.Post(signPath, fields{"sub": "ann"}).WantError(400, wire.NoSigningKey, "").WantMessage("signet issuer state")
}

func TestSettingsWithoutEffectGetWarnings(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const profilePath = "jwt/issuers/acme/profiles/p"
	recipient := func(more fields) fields {
		key := fields{
			"kty": "EC",
			"crv": "P-256",
			"x":   "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
			"y":   "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0",
		}
		return fields{"encrypt": fields{"recipient": key.With(more), "alg": "ECDH-ES", "enc": "A256GCM"}}
	}

	otherKey := p.Anonymous().Get("/issuers/acme/jwks.json")
	access, _ := p.login(loginRequest("ann").With(fields{"claims": fields{"role": "clerk"}}))

	for _, c := range []struct {
		path string
		body fields
		text string
	}{
		{"jwt/issuers/a", fields{"issuer": "https://a.example/.well-known/openid-configuration"}, "URL of a document"},
		{"jwt/issuers/b", fields{"issuer": "https://b.example/issuers/acme"}, "name of another issuer"},
		{
			"jwt/issuers/c",
			fields{"issuer": "https://c.example", "alg": "HS256", "jwks_uri": "https://c.example/jwks.json"},
			"'jwks_uri' has no effect",
		},
		{
			"jwt/issuers/d",
			p.Get("jwt/issuers/acme").WantOK().Data().With(fields{"issuer": "https://d.example"}),
			"belong to another issuer",
		},
		{"jwt/rotate/d", nil, ""},
		{"jwt/issuers/d", fields{"rotation": fields{"lead_time": "1h"}}, "the pending version keeps its time"},
		{profilePath, fields{"scopes": []string{"a,b"}}, "counts as one scope"},
		{profilePath, fields{"subject": "user:*"}, "matches anywhere"},
		{profilePath, fields{"subject": "^user:\u200b"}, "'subject' has white space"},
		{profilePath, fields{"merge": true, "audience": []string{"api "}}, "an audience has white space"},
		{
			profilePath,
			fields{"audit_claims": []string{"role"}, "claims": fields{"allowed": []string{"roles"}}},
			"role has no effect",
		},
		{profilePath, recipient(fields{"kid": otherKey.Value("keys.0.kid")}), "form of a thumbprint"},
		{
			profilePath,
			recipient(fields{"kid": "k", "x5t": "AAAA", "key_ops": []string{}, "ext": true}),
			"are ignored: x5t",
		},
		{
			profilePath,
			recipient(fields{"kid": "k", "x": otherKey.Value("keys.0.x"), "y": otherKey.Value("keys.0.y")}),
			"same kid as the previous key",
		},
		{profilePath, recipient(fields{"x5c": [][]byte{testca.SelfSigned(t, "").Raw}}), "x5c is for another key"},
		{
			clientsPath + "web",
			resttest.ConfidentialClient().With(fields{"grant_types": []string{"client_credentials"}}),
			`no longer has "authorization_code", "refresh_token"`,
		},
		{
			clientsPath + "web",
			resttest.ConfidentialClient().With(fields{"grant_types": []string{"client_credentials"}}),
			"'redirect_uris' has no effect",
		},
		{"jwt/issuers/acme/profiles/any", fields{"subject": "^user:"}, ""},
		{"jwt/sign/acme/any", fields{"sub": "user:\u200bann", "aud": "a"}, "'sub' has an invisible character"},
		{"jwt/sign/acme/any", fields{"sub": "user:ann", "aud": "a "}, "'aud' has white space"},
		{"jwt/grant/acme", loginRequest("ann"), "claims were removed"},
		{"jwt/revoke/acme", fields{"jti": "a\u200bb"}, "invisible character"},
		{"jwt/revoke/acme", fields{"sub": access}, "contains a whole token"},
		{"jwt/revoke/acme", fields{"jti": "x", "exp": 1_790_000_000_000}, "milliseconds"},
	} {
		p.Post(c.path, c.body).WantOK().WantWarning(c.text)
	}

	p.Delete("jwt/issuers/acme/profiles/stock").WantOK().WantWarning("still uses the deleted profile")
}

// The message for a syntax error in claims or a profile gives the position, but does not quote the
// input.
func TestClaimSyntaxErrorsReportPosition(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("jwt/issuers/acme", `{"issuer":"https://acme.example"}`)
	root.Post("jwt/issuers/acme/profiles/access", `{}`)

	for _, path := range []string{"/v1/jwt/sign/acme/access", "/v1/jwt/issuers/acme/profiles/access"} {
		for _, c := range []struct{ body, words string }{
			{
				"{\"claims\": {\"forced\": {\n  \"canary\": 1,\n}}}",
				"line 3, column 1: remove the trailing comma before }",
			},
			{"{\"claims\": {\"forced\": {\n  \"canary\": “x”}}}", "line 2, column 13: replace the curly quote"},
			{
				"{\"claims\": {\"forced\": {\"canary\": 1,\n  \"canary\": 2}}}",
				"line 2, column 3: duplicate name in this object",
			},
		} {
			root.Post(path, c.body).
				WantStatus(400).
				WantValue("code", string(wire.InvalidJSON)).
				WantMessage(c.words).
				WantBodyOmits("canary")
		}
	}
}
