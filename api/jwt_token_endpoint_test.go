package api_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

func TestTokenEndpointErrors(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.Post("jwt/issuers/other", fields{"issuer": "https://other.example"}).WantOK()
	p.Post("jwt/issuers/other/profiles/access", resttest.OrdersProfile()).WantOK()
	p.Post("jwt/issuers/other/clients/shop", resttest.PublicClient()).WantOK()
	foreign := p.Post("jwt/grant/other/access", loginRequest("ann")).WantOK().Value("data.refresh_token")
	access, token := p.login(loginRequest("ann").With(fields{"scope": "orders:read"}))
	code := p.code("ann")
	refresh, exchange := refreshForm(token), exchangeForm(code)
	asWeb := fields{"client_id": "web", "client_secret": p.secret}

	for _, c := range []struct {
		form         fields
		name, reason string
	}{
		{refresh.With(fields{"grant_type": nil}), "invalid_request", ""},
		{refresh.With(fields{"refresh_token": ""}), "invalid_request", ""},
		{refresh.With(fields{"resource": "api://orders", "audience": "api://stock"}), "invalid_request", ""},
		{exchange.With(fields{"code": nil}), "invalid_request", ""},
		{exchange.With(fields{"redirect_uri": nil}), "invalid_request", ""},
		{exchange.With(fields{"code_verifier": nil}), "invalid_request", ""},
		{refresh.With(fields{"grant_type": "password"}), "unsupported_grant_type", ""},
		{refresh.With(fields{"grant_type": "client_credentials"}), "unauthorized_client", ""},
		{refreshForm("nonsense"), "invalid_grant", "unknown"},
		{refreshForm(token[:len(token)-4]), "invalid_grant", "unknown"},
		{refreshForm(foreign), "invalid_grant", "unknown"},
		{refreshForm(access), "invalid_grant", "unknown"},
		{refreshForm(code), "invalid_grant", "unknown"},
		{refreshForm("sgr" + code[3:]), "invalid_grant", "unknown"},
		{exchangeForm(token), "invalid_grant", "unknown"},
		{refresh.With(asWeb), "invalid_grant", "other_client"},
		{exchange.With(asWeb), "invalid_grant", "other_client"},
		{exchange.With(fields{"code_verifier": pkceChallenge}), "invalid_grant", "wrong_verifier"},
		{exchange.With(fields{"code_verifier": "short"}), "invalid_grant", "wrong_verifier"},
		{exchange.With(fields{"redirect_uri": redirectURI + "/"}), "invalid_grant", "wrong_redirect"},
		{refresh.With(fields{"scope": "orders:read orders:write"}), "invalid_scope", ""},
		{refresh.With(fields{"scope": `"orders"`}), "invalid_scope", ""},
		{refresh.With(fields{"resource": "api://stock"}), "invalid_target", ""},
		{exchange.With(fields{"audience": `api://"ö"\`}), "invalid_target", ""},
	} {
		p.postForm("token", c.form).WantOAuthError(400, c.name).WantAuditField("reason", c.reason).WantNoWrite()
	}

	const at = "/issuers/acme/token"
	body := "grant_type=refresh_token&client_id=shop&refresh_token=" + token

	for _, more := range []string{"&client_id=shop", "&scope=&scope=", "&a=%zz", "&a=%ff"} {
		p.Anonymous().WithHeaders("Content-Type", resttest.FormContent).Post(at, body+more).
			WantOAuthError(400, "invalid_request")
	}

	p.Anonymous().WithHeaders("Content-Type", resttest.FormContent).Post(at+"?scope=orders:read", body).
		WantOAuthError(400, "invalid_request")
	p.Anonymous().WithHeaders("Content-Type", resttest.FormContent, wire.HeaderNamespace, "team").Post(at, body).
		WantOAuthError(400, "invalid_request")
	p.Anonymous().WithHeaders("Content-Type", "application/json").Post(at, body).WantOAuthError(415, "invalid_request")
	p.Anonymous().WithHeaders("Content-Type", resttest.FormContent).Post(at, body+strings.Repeat("&", rest.FormBody)).
		WantOAuthError(413, "invalid_request")
	p.Anonymous().Get(at+"?"+body).WantOAuthError(405, "invalid_request")

	// No refusal has used anything up. Unknown parameters are ignored (RFC 6749, section 3.2).
	p.postForm("token", refresh.With(fields{"state": "x"})).WantOK().WantAuditField("shared_turns", "")
	resp := p.postForm("token", exchange).
		WantOK().
		WantValue("token_type", "Bearer").
		WantValue("expires_in", "900").
		WantValue("scope", "orders:read orders:write")
	resp.WantHeader("Cache-Control", "no-store")
	resp.WantHeader("Pragma", "no-cache")
	resp.WantHeader("Content-Type", "application/json")
}

func TestRepeatAndReuse(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	_, first := p.login(loginRequest("ann"))
	lost := p.refresh(first).WantOK()
	again := p.refresh(first).
		WantOK().
		WantValue("refresh_token", lost.Value("refresh_token")).
		WantAuditField("shared_turns", "1")
	if again.Value("access_token") == lost.Value("access_token") {
		t.Error("the access token was given out twice")
	}

	latest := p.refresh(again.Value("refresh_token")).WantOK()
	p.refresh(first).
		WantOAuthError(400, "invalid_grant").
		WantAuditField("reason", "reuse").
		WantAuditField("generation", "1")
	p.refresh(latest.Value("refresh_token")).WantOAuthError(400, "invalid_grant").WantAuditField("reason", "ended")
	p.verify(latest.Value("access_token")).WantValue("data.reason", "revoked")
	access, _ := p.login(loginRequest("ann")) // waits for the next second
	p.verify(access).WantValue("data.active", "true")

	code := p.code("bob")
	tokens := p.postForm("token", exchangeForm(code)).WantOK()
	p.postForm("token", exchangeForm(code)).
		WantOAuthError(400, "invalid_grant").
		WantAuditField("reason", "reuse").
		WantAuditField("generation", "0")
	p.refresh(tokens.Value("refresh_token")).WantOAuthError(400, "invalid_grant")
	p.verify(tokens.Value("access_token")).WantValue("data.reason", "revoked")
}

// scope and resource narrow one access token, and not the refresh token.
func TestRequestNarrowsOnlyTheAccessToken(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	both := []string{"api://orders", "api://bills"}
	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(fields{"audience": both})).WantOK()
	p.Post(consentPath, loginRequest("ann")).WantError(400, wire.ClaimNotAllowed, "").WantMessage("aud")
	_, token := p.login(loginRequest("ann").With(fields{"aud": both}))

	for _, name := range []string{"resource", "audience"} {
		resp := p.postForm("token", refreshForm(token).With(fields{
			"scope": " orders:write  orders:write",
			name:    "api://bills",
		})).
			WantOK().
			WantValue("scope", "orders:write")
		aud := p.verify(resp.Value("access_token")).
			WantValue("data.claims.scope", "orders:write").
			Value("data.claims.aud")
		resttest.WantEqual(t, "aud", strings.Trim(aud, "[]"), "api://bills")
		token = resp.Value("refresh_token")
	}

	accessToken := p.refresh(token).WantOK().Value("access_token")
	p.verify(accessToken).
		WantValue("data.claims.scope", "orders:read orders:write").
		WantValue("data.claims.aud", "[api://orders api://bills]")
}

func TestTokensFollowChangesOfClientAndProfile(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	_, token := p.login(loginRequest("ann").With(fields{"claims": fields{"role": "clerk"}}))
	code := p.code("bob")
	p.Post(clientsPath+"shop", resttest.PublicClient().With(fields{
		"redirect_uris": []string{redirectURI + "2"},
		"profiles":      []string{"stock"},
	})).
		WantOK()
	p.postForm("token", exchangeForm(code)).
		WantOAuthError(400, "invalid_grant").
		WantAuditField("reason", "wrong_redirect")
	p.refresh(token).WantOAuthError(400, "invalid_grant").WantAuditField("reason", "profile_removed")

	p.Post(clientsPath+"shop", resttest.PublicClient().With(fields{"grant_types": nil})).WantOK()
	p.refresh(token).WantOAuthError(400, "unauthorized_client")
	p.postForm("token", exchangeForm(p.code("bob"))).WantOK().WantValue("refresh_token", "")
	p.Post(consentPath, loginRequest("bob")).
		WantOK().
		WantValue("data.refresh_token", "").
		WantValue("data.refresh_expires_at", "")

	p.Post(clientsPath+"shop", resttest.PublicClient()).WantOK()
	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(fields{
		"claims": fields{"forbidden": []string{"role"}},
	})).
		WantOK()
	refreshed := p.refresh(token).WantOK()
	p.verify(refreshed.Value("access_token")).WantValue("data.active", "true").WantValue("data.claims.role", "")
	token = refreshed.Value("refresh_token")
	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(fields{
		"claims": fields{"required": []string{"tier"}},
	})).
		WantOK()
	p.refresh(token).
		WantOAuthError(400, "invalid_grant").
		WantAuditField("claim", "tier").
		WantAuditField("reason", "profile_refuses").
		WantNoWrite()
	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(
		fields{"audience": []string{"api://bills"}})).
		WantOK()
	p.refresh(token).WantOAuthError(400, "invalid_target")
	p.Delete("jwt/issuers/acme/profiles/access").WantOK()
	p.refresh(token).WantOAuthError(400, "invalid_grant").WantAuditField("reason", "profile_removed")
	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile()).WantOK()

	// Clients discard their tokens after a 400, so a fault of the issuer is a 503.
	p.Post("jwt/issuers/acme/state", fields{"version": 1, "state": "suspended"}).WantOK()

	for _, resp := range []*resttest.Response{p.refresh(token), p.clientCredentials(nil)} {
		resp.WantOAuthError(503, "temporarily_unavailable").WantNoWrite().WantHeaderSet("Retry-After")
	}

	p.Post("jwt/issuers/acme/state", fields{"version": 1, "state": "active"}).WantOK()
	p.refresh(token).WantOK()
}

// Rights belong to the grant, so a login under one profile changes those of a login under another.
func TestRefreshLeavesOutWhatItsProfileDoesNotAllow(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	both := []string{"api://orders", "api://bills"}
	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(fields{
		"audience": both,
		"claims":   fields{"allowed": []string{"tier", "email"}},
	})).
		WantOK()
	p.Post("jwt/issuers/acme/profiles/web", resttest.OrdersProfile()).WantOK()
	p.Post(clientsPath+"shop", resttest.PublicClient().With(fields{"profiles": []string{"access", "web"}})).WantOK()
	p.Post(consentPath, loginRequest("ann").With(fields{"aud": both, "claims": fields{"role": "clerk"}})).
		WantError(400, wire.ClaimNotAllowed, "").
		WantMessage("role")
	_, token := p.login(loginRequest("ann").With(fields{"aud": both, "claims": fields{"email": "ann@example.com"}}))
	p.Post("jwt/grant/acme/web", loginRequest("ann").With(fields{"claims": fields{"role": "clerk", "tier": "gold"}})).
		WantOK()
	resp := p.refresh(token).WantOK()
	p.verify(resp.Value("access_token")).
		WantValue("data.claims.role", "").
		WantValue("data.claims.tier", "gold").
		WantValue("data.claims.email", "ann@example.com")

	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(fields{
		"claims": fields{"allowed": []string{"tier"}},
	})).
		WantOK()
	accessToken := p.refresh(resp.Value("refresh_token")).WantOK().Value("access_token")
	v := p.verify(accessToken).WantValue("data.claims.email", "").WantValue("data.claims.tier", "gold")
	aud := v.Value("data.claims.aud")
	resttest.WantEqual(t, "aud", strings.Trim(aud, "[]"), "api://orders")
}

func TestLoginTooLongToEncryptChangesNothing(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.Post("transit/keys/box", fields{"type": "aes256-gcm96"}).WantOK()
	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(fields{
		"max_token_bytes": 2000,
		"encrypt":         fields{"transit_key": "box", "alg": "dir", "enc": "A256GCM"},
	})).
		WantOK()
	p.Post(consentPath, loginRequest("ann").With(fields{"claims": fields{"name": strings.Repeat("a", 1000)}})).
		WantError(400, wire.ClaimNotAllowed, "").
		WantMessage("encrypted")
	p.Post("jwt/grants/acme", fields{"sub": "ann"}).WantOK().WantValue("data.grants", "[]")
}

func TestInvalidTokensOfPublicClientsRunNoBarrier(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	_, token := p.login(loginRequest("ann"))
	barriers := func() string {
		_, rest, found := strings.Cut(p.Get("sys/metrics?format=prometheus").Body.String(),
			"\nsignet_barrier_seconds_count ")
		if !found {
			t.Fatal("no such metric")
		}
		count, _, _ := strings.Cut(rest, "\n")
		return count
	}

	before := barriers()

	for _, text := range []string{"x", token[:70]} {
		p.postForm("revoke", fields{"client_id": "shop", "token": text}).WantOK().WantAuditField("reason", "unknown")
	}
	if after := barriers(); after != before {
		t.Errorf("the count of barriers went from %s to %s", before, after)
	}

	p.postForm("revoke", fields{"client_id": "shop", "token": token}).WantOK()
	if barriers() == before {
		t.Error("a valid token was revoked without a barrier")
	}
}

func TestClientCredentials(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	for _, c := range []struct {
		form    fields
		profile string
	}{
		{nil, "access"},
		{fields{"scope": "orders:read"}, "access"},
		{fields{"scope": "stock:read"}, "stock"},
		{fields{"resource": "api://stock"}, "stock"},
	} {
		scope, _ := c.form["scope"].(string)
		resp := p.clientCredentials(c.form).
			WantOK().
			WantValue("token_type", "Bearer").
			WantValue("refresh_token", "").
			WantValue("scope", scope).
			WantAuditField("grant_type", "client_credentials").
			WantNoWrite()
		v := p.verify(resp.Value("access_token")).
			WantValue("data.claims.sub", "web").
			WantValue("data.claims.client_id", "web").
			WantValue("data.claims.scope", scope)
		resp.WantEqual("the audited Profile", resp.Record().Profile, c.profile)
		resp.WantEqual("the audited Application", resp.Record().Application, "web")
		resp.WantEqual("the audited JTI", resp.Record().JTI, v.Value("data.claims.jti"))
	}

	p.clientCredentials(nil).WantValue("expires_in", "900")
	p.clientCredentials(fields{"scope": "orders:read stock:read"}).WantOAuthError(400, "invalid_scope")
	p.clientCredentials(fields{"scope": "orders:read", "resource": "api://stock"}).WantOAuthError(400, "invalid_scope")
	p.clientCredentials(fields{"resource": "api://bills"}).WantOAuthError(400, "invalid_target")

	p.WritePolicy("web", `path "jwt/sign/acme/access" { capabilities = ["update"] }`)
	p.clientCredentials(fields{"resource": "api://stock"}).WantOAuthError(400, "unauthorized_client")
	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(fields{
		"claims": fields{"required": []string{"role"}},
	})).
		WantOK()
	p.clientCredentials(nil).WantOAuthError(400, "unauthorized_client").WantAuditField("claim", "role")
	p.Delete("jwt/issuers/acme/profiles/stock").WantOK()
	p.Post("jwt/issuers/acme/profiles/access", fields{"audience": []string{"api://orders", "api://bills"}}).WantOK()
	p.clientCredentials(nil).WantOAuthError(400, "invalid_target")
	p.Delete("jwt/issuers/acme/profiles/access").WantOK()
	p.clientCredentials(nil).WantOAuthError(400, "unauthorized_client")
}

func TestEncryptedProfileAtTheTokenEndpoint(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.Post("transit/keys/box", fields{"type": "aes256-gcm96"}).WantOK()
	p.Post("transit/keys/box/config", fields{"deletion_allowed": true}).WantOK()
	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(fields{
		"encrypt": fields{"transit_key": "box", "alg": "dir", "enc": "A256GCM"},
	})).
		WantOK()
	access, token := p.login(loginRequest("ann"))
	refreshed := p.refresh(token).WantOK().WantAuditField("encrypted_key", "box")

	for _, nested := range []string{
		access,
		refreshed.Value("access_token"),
		p.postForm("token", exchangeForm(p.code("ann"))).WantOK().Value("access_token"),
		p.clientCredentials(nil).WantOK().Value("access_token"),
	} {
		if strings.Count(nested, ".") != 4 {
			t.Fatalf("not a JWE: %s", nested)
		}
		p.Post("jwt/decrypt/acme", fields{"token": nested}).WantOK().WantValue("data.active", "true")
	}

	p.postForm("revoke", fields{"client_id": "shop", "token": access}).WantOK()
	p.Post("jwt/decrypt/acme", fields{"token": access}).WantOK().WantValue("data.reason", "revoked")
	p.Delete("transit/keys/box").WantOK()
	p.refresh(refreshed.Value("refresh_token")).WantOAuthError(503, "temporarily_unavailable").WantNoWrite()
}

func TestCORSAtTheEndpointsOfAnIssuer(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	_, token := p.login(loginRequest("ann"))

	for endpoint, origin := range map[string]string{"token": "*", "revoke": "*", "introspect": ""} {
		preflight := p.Anonymous().WithHeaders("Origin", "https://shop.example", "Access-Control-Request-Method",
			"POST").Do("OPTIONS", "/issuers/acme/"+endpoint, nil)
		if origin == "" {
			preflight.WantNoHeader("Access-Control-Allow-Methods")
		} else {
			preflight.WantStatus(204)
			preflight.WantHeader("Access-Control-Allow-Methods", "POST")
			preflight.WantHeaderContains("Access-Control-Allow-Headers", "Authorization")
		}
		served := p.postForm(endpoint, refreshForm(token).With(fields{"token": "x"}), wire.HeaderToken,
			resttest.RootToken).
			WantOK()
		for _, resp := range []*resttest.Response{
			preflight, served, p.postForm(endpoint, nil), p.Anonymous().Get("/issuers/acme/" + endpoint),
		} {
			resp.WantHeader("Access-Control-Allow-Origin", origin)
			resp.WantNoHeader("Access-Control-Allow-Credentials")
		}
	}
}
