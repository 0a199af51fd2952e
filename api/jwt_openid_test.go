package api_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

const (
	accessProfilePath = "jwt/issuers/acme/profiles/access"
	userInfoPath      = "/issuers/acme/userinfo"
)

func openIDProfile() fields {
	return resttest.OrdersProfile().With(fields{
		"scopes": []string{"openid", "email", "profile", "groups", "orders:read", "orders:write"},
	})
}

func openIDLoginRequest(sub string) fields {
	return loginRequest(sub).With(fields{
		"scope": "openid email groups orders:read",
		"claims": fields{
			"email":  "a@example.com",
			"name":   "Ann",
			"groups": []string{"staff"},
			"role":   "clerk",
			"sid":    "s1",
		},
	})
}

// newOpenIDProvider returns a provider whose profile access makes ID tokens.
func newOpenIDProvider(t *testing.T) *provider {
	t.Helper()
	p := newProvider(t)
	p.Post(accessProfilePath, openIDProfile()).WantOK()
	return p
}

func TestIDTokens(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)

	login := openIDLoginRequest("ann").With(fields{
		"nonce":          "n-1",
		"redirect_uri":   redirectURI,
		"code_challenge": pkceChallenge,
	})
	code := p.Post(consentPath, login).WantOK().WantNoWarnings().WantValue("data.id_token", "").Value("data.code")
	first := p.postForm("token", exchangeForm(code)).WantOK()

	// Only the login server knows auth_time, so the token has none.
	id := first.Claims("id_token").
		WantValue("iss", "https://signet.example/issuers/acme").
		WantValue("sub", "ann").
		WantValue("aud", "shop").
		WantValue("nonce", "n-1").
		WantValue("sid", "s1").
		WantValue("auth_time", "").
		WantValue("email", "a@example.com").
		WantValue("groups", "[staff]").
		WantValue("name", "").
		WantValue("role", "").
		WantValue("scope", "").
		WantValue("client_id", "").
		WantValue("exp", first.Claims("access_token").Value("exp"))
	r := first.WantAuditField("id_token_jti", id.Value("jti")).Record()
	if len(r.Hashes) != 1 {
		t.Fatalf("the record has the hashes %+v, want one for the ID token", r.Hashes)
	}
	resttest.WantEqual(t, "the audited jti of the ID token", r.Hashes[0].JTI, id.Value("jti"))
	next := p.refresh(first.Value("refresh_token")).WantOK()
	next.Claims("id_token").
		WantValue("nonce", "").
		WantValue("sub", "ann").
		WantValue("aud", "shop").
		WantValue("auth_time", "")
	p.postForm("token", refreshForm(next.Value("refresh_token")).With(fields{"scope": "orders:read"})).
		WantOK().
		WantValue("id_token", "")
	dated := p.Post(consentPath, openIDLoginRequest("bob").With(fields{
		"nonce":  "n-2",
		"claims": fields{"auth_time": 17},
	})).
		WantOK()
	dated.Claims("data.id_token").WantValue("nonce", "n-2").WantValue("auth_time", "17")
	p.refresh(dated.Value("data.refresh_token")).WantOK().Claims("id_token").WantValue("auth_time", "17")
	p.clientCredentials(fields{"scope": "openid"}).WantOK().WantValue("id_token", "")

	// Both tokens of one record are found, and count as uses of the key.
	for _, token := range []string{"access_token", "id_token"} {
		jti := first.Claims(token).Value("jti")
		p.Get("sys/audit/count?jti="+jti).
			WantOK().
			WantValue("data.total.requests", "1").
			WantValue("data.total.items", "1")
	}

	p.Get("sys/audit/count?request_id="+first.Record().RequestID).
		WantOK().
		WantValue("data.total.requests", "1").
		WantValue("data.total.items", "2")
	p.userInfo(first.Value("access_token")).WantOK()
	status := func(token string) *resttest.Response {
		for id := ""; ; {
			resp := p.Post("jwt/status/acme", fields{"token": token, "id": id}).WantOK()
			id = resp.Value("data.id")
			if resp.Value("data.done") == "true" {
				return resp
			}
		}
	}

	status(first.Value("id_token")).WantValue("data.origin", "issued")
	status(first.Value("access_token")).
		WantValue("data.origin", "issued").
		WantValue("data.events.1.operation", "jwt/userinfo").
		WantValue("data.events.1.kind", "verified")
}

func TestAttack_id_token_as_access_token(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)

	// It fits an ID token in all but the jti.
	p.Post("jwt/issuers/acme/profiles/plain", fields{"typ": "JWT", "audience": []string{"shop"}}).WantOK()
	id := p.Post(consentPath, openIDLoginRequest("ann")).WantOK().Value("data.id_token")

	for _, demand := range []fields{
		{},
		{"audience": "shop"},
		{"typ": "JWT"},
		{"profile": "plain"},
		{"single_use": true},
	} {
		p.Post("jwt/verify/acme", demand.With(fields{"token": id})).
			WantOK().
			WantValue("data.active", "false").
			WantValue("data.reason", "wrong_type")
	}

	p.Post("jwt/verify/acme", fields{"batch_input": []fields{{"token": id}}}).
		WantOK().
		WantValue("data.batch_results.0.reason", "wrong_type")
	p.postForm("introspect", fields{"token": id}, wire.HeaderToken, resttest.RootToken).
		WantOK().
		WantValue("active", "false")
	p.WithHeaders("Authorization", "Bearer "+id).Get("jwt/authorize/acme?audience=shop&typ=JWT").
		WantChallenge(401, "invalid_token")
	p.userInfo(id).WantChallenge(401, "invalid_token").WantAuditField("reason", "wrong_type")
	p.refresh(id).WantOAuthError(400, "invalid_grant")

	// A revocation would have no effect, so it must not seem to succeed.
	p.Post("jwt/revoke/acme", fields{"token": id}).
		WantError(400, wire.BadRequest, "").
		WantMessage("this is an ID token").
		WantNoWrite()
	p.postForm("revoke", fields{"client_id": "shop", "token": id}).
		WantOAuthError(400, "unsupported_token_type").
		WantNoWrite()
}

func TestOnlyAListingProfileNamesAnOpenIDClient(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const lost = "profiles that allow any audience, such as any, reject"
	p.Post("jwt/issuers/acme/profiles/any", fields{"typ": "JWT"}).WantOK()
	p.Post("jwt/issuers/acme/profiles/listed", fields{"typ": "JWT", "audience": []string{"shop"}}).WantOK()
	shop := fields{"sub": "ann", "aud": "shop"}
	both := resttest.PublicClient().With(fields{"profiles": []string{"access", "any"}})
	p.Post("jwt/sign/acme/any", shop).WantOK()
	p.Post(clientsPath+"shop", both).WantOK()
	earlier := p.Post("jwt/grant/acme/any", fields{
		"client_id": "shop",
		"sub":       "ann",
		"aud":       []string{"shop", "api://x"},
	}).
		WantOK().
		Value("data.refresh_token")

	p.Post(accessProfilePath, openIDProfile()).WantOK().WantWarning(lost)
	p.Post(clientsPath+"shop", both).WantOK().WantWarning(lost + " shop")
	p.Post("jwt/sign/acme/any", shop).WantError(400, wire.ClaimNotAllowed, "").WantMessage("is an OpenID client")
	p.Post("jwt/sign/acme/listed", shop).WantOK()
	p.refresh(earlier).
		WantOK().
		WantWarning("claims or audiences were left out").
		Claims("access_token").
		WantValue("aud", "api://x")

	p.WritePolicy("clients", `path "jwt/issuers/acme/clients/*" { capabilities = ["update"] }`)
	writer := p.CreateToken(fields{"policies": "clients"})
	p.As(writer).Post(clientsPath+"shop", both).WantOK().WantValueOmits("warnings", "such as")
}

func TestOpenIDRefusalsAndWarnings(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.Anonymous().Get("/issuers/acme/.well-known/openid-configuration").
		WantOK().
		WantValue("userinfo_endpoint", "").
		WantValue("scopes_supported", "")
	p.Post(accessProfilePath, openIDProfile().With(fields{"max_token_bytes": 1024})).
		WantOK().
		WantWarning("accept only RS256")
	p.Anonymous().Get("/issuers/acme/.well-known/openid-configuration").
		WantOK().
		WantValue("userinfo_endpoint", "https://signet.example/issuers/acme/userinfo").
		WantValue("scopes_supported", "[email groups openid profile]").
		WantValue("id_token_signing_alg_values_supported", "[ES256]")

	code := codeLoginRequest("ann").With(fields{"scope": "openid"})
	p.Post(consentPath, code.With(fields{"nonce": strings.Repeat("n", 513)})).
		WantError(400, wire.BadRequest, "nonce").
		WantMessage("at most 512")
	p.Post(consentPath, code.With(fields{"nonce": strings.Repeat("n", 512)})).
		WantError(400, wire.ClaimNotAllowed, "").
		WantMessage("would make the ID token").
		WantNoWrite()
	p.Post(consentPath, loginRequest("ann").With(fields{"nonce": "n"})).
		WantOK().
		WantWarning("'nonce' has no effect").
		WantValue("data.id_token", "")

	p.Post("jwt/issuers/shared", fields{"issuer": "https://signet.example/issuers/shared", "alg": "HS256"}).WantOK()
	p.Post("jwt/issuers/shared/profiles/access", openIDProfile()).WantOK().WantWarning("signs with a shared secret")
	p.Post("jwt/issuers/shared/clients/shop", resttest.PublicClient()).WantOK()
	p.Post("jwt/grant/shared/access", openIDLoginRequest("ann")).
		WantOK().
		WantWarning("no ID tokens are issued").
		WantValue("data.id_token", "")

	recipient := fields{
		"kty": "EC",
		"crv": "P-256",
		"x":   "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
		"y":   "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0",
	}
	p.Post(accessProfilePath, openIDProfile().With(fields{
		"encrypt": fields{"recipient": recipient, "alg": "ECDH-ES", "enc": "A256GCM"},
	})).
		WantOK().
		WantWarning("outside recipient")
	p.Post(consentPath, openIDLoginRequest("ann")).
		WantOK().
		WantWarning("outside recipient").
		WantValue("data.id_token", "")
}

func TestUserInfo(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)

	access, _ := p.login(openIDLoginRequest("ann"))
	bearer := []string{"Authorization", "Bearer " + access}
	form := []string{"Content-Type", resttest.FormContent}

	for _, resp := range []*resttest.Response{
		p.userInfo(access), p.Anonymous().WithHeaders(bearer...).Post(userInfoPath, nil),
		p.Anonymous().WithHeaders(form...).WithHeaders(bearer...).Post(userInfoPath, nil),
		p.Anonymous().WithHeaders(form...).Post(userInfoPath, "access_token="+access),
	} {
		resp.WantOK().
			WantValue("sub", "ann").
			WantValue("email", "a@example.com").
			WantValue("groups", "[staff]").
			WantValue("name", "").
			WantValue("role", "").
			WantValue("sid", "").
			WantAuditField("client_id", "shop")
		resp.WantThrottled(false)
		resp.WantHeader("Access-Control-Allow-Origin", "*")
		resp.WantHeader("Cache-Control", "no-store")
	}

	p.Anonymous().Do("OPTIONS", userInfoPath, nil).WantOK().WantHeader("Access-Control-Allow-Methods", "GET, POST")
	p.Anonymous().WithHeaders(form...).WithHeaders(bearer...).Post(userInfoPath, "access_token="+access).
		WantOAuthError(400, "invalid_request").
		WantError(400, wire.BadRequest, "").
		WantMessage("twice")
	p.Anonymous().Get(userInfoPath+"?access_token="+access).
		WantOAuthError(400, "invalid_request").
		WantError(400, wire.BadRequest, "").
		WantMessage("not in the URL")

	for _, method := range []string{"HEAD", "PUT", "DELETE"} {
		p.Anonymous().WithHeaders(bearer...).Do(method, userInfoPath, nil).WantStatus(405).WantBodyOmits("send a form")
	}

	anonymous := p.Anonymous().Get(userInfoPath).WantChallenge(401, `Bearer realm="acme"`)
	if got := anonymous.Header().Get("WWW-Authenticate"); strings.Contains(got, "error") {
		t.Errorf("the challenge without a token is %q, want no error in it", got)
	}

	for _, token := range []string{
		"x", resttest.RootToken, access + "A", p.clientCredentials(fields{"scope": "openid"}).Value("access_token"),
	} {
		p.userInfo(token).WantChallenge(401, "invalid_token").WantThrottled(true)
	}

	// A token without the scope gets the same response, whether it is revoked or not.
	other, _ := p.login(loginRequest("bob"))
	p.userInfo(other).WantChallenge(403, `error="insufficient_scope", scope="openid"`)
	p.Post("jwt/revoke/acme", fields{"token": other}).WantOK()
	p.userInfo(other).WantChallenge(403, "insufficient_scope").WantAuditField("reason", "revoked")

	p.Post("identity/applications/shop/block", fields{"reason": "stolen"}).WantOK()
	p.userInfo(access).WantChallenge(401, "invalid_token")
	p.Post("identity/applications/shop/unblock", "{}").WantOK()
	p.userInfo(access).WantOK()

	p.Post(accessProfilePath, resttest.OrdersProfile()).WantOK()
	missing := p.Anonymous().WithHeaders(bearer...).Get("/issuers/nobody/userinfo").
		WantOAuthError(404, "invalid_request").
		Value("errors")
	p.userInfo(access).WantOAuthError(404, "invalid_request").WantValue("errors", missing)
}

func TestUserInfoCountsTowardItsClientsLimits(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)

	p.Post("sys/quotas/rate-limit/clients", fields{
		"path":     "jwt/userinfo/acme",
		"per":      "application",
		"rate":     2,
		"interval": "24h",
	}).
		WantOK()
	p.Post("sys/quotas/rate-limit/users", fields{
		"path":     "jwt/userinfo/acme",
		"per":      "token",
		"rate":     1,
		"interval": "24h",
	}).
		WantOK()
	ask := func(login fields) *resttest.Response {
		access, _ := p.login(login)
		return p.userInfo(access)
	}

	ask(loginRequest("ann")).WantChallenge(403, "insufficient_scope") // a refusal does not count
	ask(openIDLoginRequest("ann")).WantOK()
	ask(openIDLoginRequest("ann")).
		WantOAuthError(429, "temporarily_unavailable").
		WantThrottled(true).
		WantHeaderSet("Retry-After")
	ask(openIDLoginRequest("bob")).WantOK()
	ask(openIDLoginRequest("cy")).WantOAuthError(429, "temporarily_unavailable")
	ask(openIDLoginRequest("cy").With(fields{"client_id": "web"})).WantOK()
}

func TestUserInfoOfHiddenTokens(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.Post("transit/keys/seal", fields{"type": "rsa-2048"}).WantOK()

	for _, hidden := range []fields{
		{"encrypt": fields{"transit_key": "seal", "alg": "RSA-OAEP-256", "enc": "A256GCM"}},
		{"format": "opaque"},
	} {
		p.Post(accessProfilePath, openIDProfile().With(hidden)).WantOK()
		login := p.Post(consentPath, openIDLoginRequest("ann")).WantOK()
		login.Claims("data.id_token").WantValue("email", "a@example.com")
		p.userInfo(login.Value("data.token")).WantOK().WantValue("sub", "ann").WantValue("email", "a@example.com")
	}
}

func TestAnAudienceThatIsAnOpenIDClientGetsAWarning(t *testing.T) {
	t.Parallel()
	const warning = "shop is both an OpenID client and an audience of the profile stock"
	const stockPath = "jwt/issuers/acme/profiles/stock"
	p := newProvider(t)

	p.Post(stockPath, fields{"audience": []string{"shop"}}).WantOK().WantValueOmits("warnings", "OpenID")
	p.Post(accessProfilePath, openIDProfile()).WantOK().WantWarning(warning)
	p.Post(stockPath, fields{"audience": []string{"shop"}}).WantOK().WantWarning(warning)
	p.Post(stockPath, fields{"merge": true, "ttl": 60}).WantOK().WantWarning(warning)
	p.Post(clientsPath+"shop", resttest.PublicClient()).WantOK().WantWarning(warning)
	p.Post("jwt/issuers/acme/profiles/unrelated", resttest.OrdersProfile()).WantOK().WantNoWarnings()

	p.WritePolicy("clients", `path "jwt/issuers/acme/clients/*" { capabilities = ["create", "update"] }`)
	token := p.CreateToken(fields{"policies": "clients"})
	p.As(token).Post(clientsPath+"shop", resttest.PublicClient()).WantOK().WantWarning("an audience of a profile,")
}

func TestNonceInPlaceOfPKCE(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)
	const setting = "allow_nonce_without_pkce"
	allowed := resttest.ConfidentialClient().With(fields{setting: true})
	login := fields{
		"client_id":    "web",
		"sub":          "ann",
		"scope":        "openid email",
		"redirect_uri": redirectURI,
		"nonce":        "n-1",
	}
	code := func(more fields) string { return p.Post(consentPath, login.With(more)).WantOK().Value("data.code") }
	exchange := func(code string, more fields) *resttest.Response {
		form := exchangeForm(code).With(fields{"client_id": "web", "client_secret": p.secret, "code_verifier": nil})
		return p.postForm("token", form.With(more))
	}

	withVerifier := fields{"code_verifier": pkceVerifier}

	// PKCE is the default, and a public client can't do without it.
	p.Post(consentPath, login).WantError(400, wire.BadRequest, "code_challenge").WantMessage("code_challenge")
	p.Post(clientsPath+"shop", resttest.PublicClient().With(fields{setting: true})).
		WantError(400, wire.BadRequest, "allow_nonce_without_pkce").
		WantMessage(setting)
	p.Post(clientsPath+"web", allowed.With(fields{"profiles": []string{"stock"}})).
		WantOK().
		WantWarning("'" + setting + "'")
	p.Post(clientsPath+"web", allowed).WantOK().WantValue("data."+setting, "true")

	for _, change := range []fields{
		{"nonce": nil},
		{"nonce": ""},
		{"scope": "email"},
		{"code_challenge_method": "S256"},
	} {
		p.Post(consentPath, login.With(change)).
			WantError(400, wire.BadRequest, "code_challenge").
			WantMessage("code_challenge").
			WantNoWrite()
	}

	// A code with a challenge needs its verifier, and a verifier needs a challenge (RFC 9700, section 4.8.2).
	protected, bare := code(fields{"code_challenge": pkceChallenge}), code(nil)
	exchange(protected, nil).WantOAuthError(400, "invalid_grant").WantAuditField("reason", "wrong_verifier")
	exchange(protected, withVerifier).WantOK()
	exchange(bare, withVerifier).WantOAuthError(400, "invalid_grant").WantAuditField("reason", "wrong_verifier")

	exchange(bare, fields{"client_secret": nil}).WantOAuthError(401, "invalid_client")
	exchange(bare, fields{"redirect_uri": redirectURI + "2"}).
		WantOAuthError(400, "invalid_grant").
		WantAuditField("reason", "wrong_redirect")
	exchange(bare, fields{"scope": "email"}).WantOAuthError(400, "invalid_scope") // no ID token would carry the nonce
	tokens := exchange(bare, nil).WantOK()
	tokens.Claims("id_token").WantValue("nonce", "n-1")
	p.postForm("token", refreshForm(tokens.Value("refresh_token")).With(fields{
		"client_id":     "web",
		"client_secret": p.secret,
		"scope":         "email",
	})).
		WantOK()

	// The code stops working if the client loses the permission or its secret, or the profile its ID tokens.
	bare = code(nil)
	p.Post(clientsPath+"web", resttest.ConfidentialClient()).WantOK().WantValue("data."+setting, "")
	exchange(bare, nil).WantOAuthError(400, "invalid_request").WantNoWrite()
	p.Post(clientsPath+"web", resttest.PublicClient()).WantOK()
	exchange(bare, fields{"client_secret": nil}).WantOAuthError(400, "invalid_request").WantNoWrite()
	exchange(bare, withVerifier.With(fields{"client_secret": ""})).WantOAuthError(400, "invalid_grant").WantNoWrite()
	p.Post(clientsPath+"web", allowed).WantOK()
	p.Post(accessProfilePath, resttest.OrdersProfile().With(fields{"scopes": []string{"email"}})).WantOK()
	exchange(bare, nil).WantOAuthError(400, "invalid_scope").WantNoWrite()
}
