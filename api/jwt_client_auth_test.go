package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

func TestClientAuthentication(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	webID := p.Get("auth/approle/role/web/role-id").Value("data.role_id")
	siblingID, sibling := p.CreateAppRole("sibling", fields{"application": "web"})
	shopID, shopSecret := p.CreateAppRole("shop", fields{"application": "shop"})
	own := fields{"grant_type": "client_credentials"}
	post := func(id, secret string) *resttest.Response {
		return p.postForm("token", own.With(fields{"client_id": id, "client_secret": secret}))
	}

	for _, id := range []string{"web", webID} {
		post(id, p.secret).WantOK()
		p.postForm("token", own.With(fields{"client_id": id}), basicAuth(id, p.secret)...).WantOK()
	}

	_, token := p.login(loginRequest("ann"))
	p.postForm("token", refreshForm(token).With(fields{"client_id": nil}), basicAuth("shop", "")...).WantOK()
	// Pages add the header to every request.
	p.postForm("token", refreshForm(token), "Authorization", "Bearer expired").WantOK()

	p.postForm("token", own.With(fields{"client_secret": p.secret}), basicAuth("web", p.secret)...).
		WantOAuthError(400, "invalid_request")
	p.postForm("token", own.With(fields{"client_id": "shop"}), basicAuth("web", p.secret)...).
		WantOAuthError(400, "invalid_request")

		// All failures look the same, but for a hint that depends on the request alone. Only a request that could be a
		// page's lacks the challenge.
	unknown := post("nobody", p.secret)
	invalid := func(resp *resttest.Response, challenge bool) *resttest.Response {
		t.Helper()
		got := resp.Header().Get("WWW-Authenticate")
		resp.WantEqual("the presence of a Basic challenge", strings.HasPrefix(got, "Basic "), challenge)
		return resp.WantOAuthError(401, "invalid_client").
			WantValue("errors", unknown.Value("errors")).
			WantValue("code", "invalid_credentials").
			WantNoWrite()
	}

	for _, pair := range [][2]string{
		{"nobody", ""},
		{"web", ""},
		{"web", p.secret + "x"},
		{"WEB", p.secret},
		{"web", sibling},
		{siblingID, sibling},
		{"shop", shopSecret},
		{shopID, shopSecret},
	} {
		described := post("nobody", pair[1]).Value("error_description")
		invalid(post(pair[0], pair[1]), false).WantValue("error_description", described)
		invalid(p.postForm("token", own, basicAuth(pair[0], pair[1])...), true).
			WantValue("error_description", described)
	}

	invalid(p.postForm("token", own), true)
	invalid(p.postForm("token", own, "Authorization", "Basic !"), true)
	invalid(p.postForm("token", own, wire.HeaderToken, resttest.RootToken), true)
	invalid(
		p.Anonymous().WithHeaders("Content-Type", resttest.FormContent).Post("/issuers/absent/token", "client_id=shop"),
		false)

	for _, name := range []string{"web", "shop"} {
		p.Post("identity/applications/"+name+"/block", fields{"reason": "a test"}).WantOK()
	}

	for name, resp := range map[string]*resttest.Response{"web": post("web", p.secret), "shop": p.refresh(token)} {
		result := invalid(resp, false)
		result.WantEqual("the audited Application", result.Record().Application, name)
	}

	p.Post("identity/applications/web/unblock", "{}").WantOK()

	// The role is checked at every request.
	p.Post("auth/approle/role/web", fields{"token_bound_cidrs": "192.0.2.0/24"}).WantOK()
	invalid(p.clientCredentials(nil), true).WantAuditField("cause", "address")
	p.Post("auth/approle/role/web", fields{"token_bound_cidrs": "127.0.0.1", "bind_secret_id": false}).WantOK()
	invalid(post("web", ""), false).WantAuditField("cause", "client")
	p.Delete("auth/approle/role/web").WantOK()
	invalid(p.clientCredentials(nil), true)
}

func TestPoliciesAtTheEndpointsOfAnIssuer(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	access, token := p.login(loginRequest("ann"))
	about, web := fields{"token": access}, basicAuth("web", p.secret)
	p.postForm("introspect", about, web...).WantOAuthError(403, "access_denied")
	const allow = `path "jwt/introspect/acme" { capabilities = ["update"] }`
	p.WritePolicy("web", allow)
	p.WritePolicy("shop", allow)
	p.postForm("introspect", about, web...).WantValue("active", "true").WantValue("client_id", "shop")
	p.postForm("introspect", fields{"token": token, "client_id": "web", "client_secret": p.secret}).
		WantValue("active", "false")
	p.postForm("introspect", about.With(fields{"client_id": "shop"})).WantOAuthError(401, "invalid_client")
	// Names count only below /issuers/.
	p.Anonymous().WithHeaders(web...).WithHeaders("Content-Type", resttest.FormContent).
		Post("jwt/introspect/acme", "token=x").
		WantOAuthError(401, "invalid_client")

	// A role that is no client needs a policy, as below /v1/.
	gateway := basicAuth(p.CreateAppRole("gateway", fields{"token_policies": "web"}))
	p.postForm("introspect", about, gateway...).WantValue("active", "true")
	p.postForm("revoke", about, gateway...).WantOAuthError(403, "access_denied")
	p.postForm("introspect", about, "Authorization", "bearer "+resttest.RootToken).WantValue("active", "true")
	h := p.postForm("introspect", about, "Authorization", "Bearer wrong").WantOAuthError(401, "invalid_client").Header()
	if !strings.Contains(strings.Join(h.Values("WWW-Authenticate"), " "), "Bearer") {
		t.Errorf("no challenge for the scheme that the caller used: %v", h)
	}

	for _, name := range []string{"web", "shop"} {
		p.Post("sys/policies/acl/"+name, fields{"policy": `path "jwt/token/acme" { capabilities = ["deny"] }
path "jwt/revocation/acme" { capabilities = ["deny"] }`}).WantOK().WantNoWarnings()
	}

	p.clientCredentials(nil).WantOAuthError(400, "unauthorized_client").WantValue("code", "permission_denied")
	p.refresh(token).WantOAuthError(400, "unauthorized_client").WantNoWrite()
	p.postForm("revoke", about, web...).WantOAuthError(403, "access_denied")
	p.postForm("revoke", about.With(fields{"client_id": "shop"})).WantOAuthError(403, "access_denied")
}

// A secret id with n uses serves n requests, including the one that exhausts it.
func TestLimitedSecretIDAtTheTokenEndpoint(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	_, token := p.login(loginRequest("ann").With(fields{"client_id": "web"}))

	for _, form := range []fields{
		{"grant_type": "client_credentials"},
		refreshForm(token).With(fields{"client_id": nil}),
	} {
		secretID := p.Post("auth/approle/role/web/secret-id", fields{"num_uses": 2}).WantOK().Value("data.secret_id")
		limited := basicAuth("web", secretID)
		p.postForm("token", form, limited...).WantOK()
		p.postForm("token", form, limited...).WantOK()
		p.postForm("token", form, limited...).WantOAuthError(401, "invalid_client")
	}
}

func TestQuotasAtTheTokenEndpoint(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	limit := func(per string) {
		p.Post("sys/quotas/rate-limit/q", fields{"path": "jwt/token/acme", "per": per, "rate": 2, "interval": "24h"}).
			WantOK()
	}

	limited := func(resp *resttest.Response) {
		t.Helper()
		resp.WantOAuthError(429, "temporarily_unavailable").WantNoWrite().WantHeaderSet("Retry-After")
	}

	_, token := p.login(loginRequest("ann"))
	refresh := func(times int) {
		t.Helper()
		for range times {
			token = p.refresh(token).WantOK().Value("refresh_token")
		}
	}

	limit("application")

	for range 3 { // a name alone uses up nobody's quota
		p.refresh("nonsense").WantOAuthError(400, "invalid_grant")
		p.postForm("token", fields{"client_id": "web"}).WantOAuthError(401, "invalid_client")
	}

	refresh(2)
	limited(p.refresh(token))
	p.clientCredentials(nil).WantOK()
	p.clientCredentials(nil).WantOK()
	limited(p.clientCredentials(nil))

	limit("token") // the users of a public client share no token
	refresh(3)
	p.clientCredentials(nil).WantOK()
	p.clientCredentials(nil).WantOK()
	limited(p.clientCredentials(nil))

	limit("source")
	refresh(2)
	limited(p.refresh(token))
}

func TestClientCredentialsCountTowardTheLimitsOnSigning(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	orders, stock := fields{"resource": "api://orders"}, fields{"resource": "api://stock"}

	for _, per := range []string{"source", "token", "application"} {
		p.Post("sys/quotas/rate-limit/q", fields{
			"path":     "jwt/sign/acme/access",
			"per":      per,
			"rate":     1,
			"interval": "24h",
		}).
			WantOK()
		p.clientCredentials(orders).WantOK()
		p.clientCredentials(orders).WantOAuthError(429, "temporarily_unavailable").WantThrottled(true)
		p.clientCredentials(stock).WantOK()
		_, token := p.login(loginRequest("ann").With(fields{"client_id": "web"}))
		p.postForm("token", refreshForm(token).With(fields{"client_id": nil}), basicAuth("web", p.secret)...).WantOK()
	}

	// A limit that covers both paths counts once.
	p.Post("sys/quotas/rate-limit/q", fields{"path": "jwt/*", "per": "application", "rate": 2, "interval": "24h"}).
		WantOK()
	p.clientCredentials(orders).WantOK()
	p.clientCredentials(orders).WantOK()
	p.clientCredentials(orders).WantOAuthError(429, "temporarily_unavailable")
}

func TestRevokingAnotherClientsTokenCountsTowardTheLimitsOnRevoke(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.WritePolicy("web", `path "jwt/*" { capabilities = ["update"] }`)
	revoke := func(token string) *resttest.Response {
		return p.postForm("revoke", fields{"token": token}, basicAuth("web", p.secret)...)
	}

	first, _ := p.login(loginRequest("ann"))
	access, refresh := p.login(loginRequest("bob"))
	p.Post("sys/quotas/rate-limit/q", fields{
		"path":     "jwt/revoke/acme",
		"per":      "application",
		"rate":     1,
		"interval": "24h",
	}).
		WantOK()
	revoke(first).WantOK()
	revoke(access).WantOAuthError(429, "temporarily_unavailable").WantNoWrite()
	revoke(refresh).WantOAuthError(429, "temporarily_unavailable").WantNoWrite()
	revoke(p.clientCredentials(nil).WantOK().Value("access_token")).WantOK()
}

// A role at another mount serves an issuer like one at auth/approle/.
func TestIssuersKnowRolesOfAnyMount(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.Post("sys/auth/ci", fields{"type": "approle"}).WantOK()
	p.Post("auth/ci/role/web", fields{"application": "web", "role_id": "ci"}).WantOK()
	p.secret = p.Post("auth/ci/role/web/secret-id", fields{"metadata": `{"tenant":"a"}`}).
		WantOK().
		Value("data.secret_id")
	p.clientCredentials(nil).WantOAuthError(401, "invalid_client")
	p.Post(clientsPath+"web", resttest.ConfidentialClient().With(fields{"approle": "ci/web"})).WantOK()
	p.Get(clientsPath+"web").WantValue("data.approle", "ci/web")
	p.clientCredentials(nil).WantOK()

	p.Post("jwt/issuers/acme/profiles/tenant", fields{
		"audience": []string{"api://a"},
		"claims":   fields{"forced": fields{"tenant": "{{token.metadata.tenant}}"}},
	}).
		WantOK()
	login := resttest.Decode[*wire.Auth](p.Anonymous().
		Post("auth/ci/login", fmt.Sprintf(`{"role_id":"ci","secret_id":%q}`, p.secret)))
	token := p.As(login.ClientToken.Reveal()).Post("jwt/sign/acme/tenant", `{"sub":"s"}`).WantOK().Value("data.token")
	p.verify(token).WantValue("data.claims.tenant", "a")
}

func TestClientCredentialsObeyRequiredWrapping(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.clientCredentials(nil).WantOK()
	p.WritePolicy("web", "path \"jwt/sign/acme/*\" {\n capabilities = [\"update\"]\n min_wrapping_ttl = \"1s\"\n}")
	p.clientCredentials(nil).WantOAuthError(400, "unauthorized_client")
}
