package api

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestOAuthEndpointsIgnoreUnknownParameters(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)
	p.policy("web", `path "jwt/*" { capabilities = ["update"] }`)
	access, _ := p.login(openIDLoginOf("ann"))
	post := func(endpoint, body string, headers ...string) answer {
		return p.send("POST", "/issuers/acme/"+endpoint, body, append(headers, "Content-Type", formContent)...)
	}
	web := basicAuth("web", p.secret)
	bodies := map[string]string{"token": "grant_type=client_credentials", "introspect": "token=" + access, "revoke": "token=x"}
	for _, unknown := range []string{"client-request-id=7f0c&x-client-SKU=msal", "p=b2c_1", "flag", "x=1&x=2", "x[]=1&x[]=2"} {
		for endpoint, body := range bodies {
			post(endpoint+"?"+unknown, body, web...).ok()
			post(endpoint, body+"&"+unknown, web...).ok()
		}
		post("introspect?"+unknown, "token="+access+"&"+unknown, wire.HeaderToken, rootToken).has("active", "true")
		post("userinfo?"+unknown, "access_token="+access+"&"+unknown).has("sub", "ann")
	}
	post("token?trace=1", bodies["token"], web...).ok().mentions("[trace]")

	for _, query := range []string{
		"client_secret=" + p.secret, "a=1&CLIENT_SECRET=x", "a=1;client_secret=x", "client%5Fsecret=x", "client_id=web",
		"code=x", "code_verifier=x", "refresh_token=x", "token=x", "access_token=x", "client_assertion=x", "password=x",
		"grant_type=refresh_token", "scope=orders:read", "scope[]=orders:read", "resource=api://stock", "aud=api://stock",
	} {
		for endpoint, body := range bodies {
			if a := post(endpoint+"?"+query, body, web...).fails(400, "invalid_request"); strings.Contains(a.Body.String(), p.secret) {
				t.Errorf("%s repeats the secret", endpoint)
			}
		}
	}
	post("introspect", "x=1&x=2&aud=a&aud=b&token="+access, web...).fails(400, "invalid_request").mentions("'aud'")
}

func TestWiderScopeGrantsNoMore(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)
	const granted, rejected = "openid email", "rejected"
	check := func(a answer, want string) {
		t.Helper()
		if want == rejected {
			a.fails(400, "invalid_scope").wroteNothing()
			return
		}
		p.verify(a.ok().has("scope", want).text("access_token")).has("data.claims.scope", want)
	}
	for _, c := range []struct{ asked, exchange, refresh string }{
		{"openid email offline_access", granted, granted},
		{"offline_access email  openid email", "email openid", "email openid"},
		{"offline_access", granted, granted},
		{"email offline_access", "email", "email"},
		{"openid email unknown", granted, granted},
		{"openid email profile offline_access", granted, rejected},
		{"orders:write", rejected, rejected},
		{"unknown offline_access", rejected, rejected},
	} {
		login := fields{"scope": granted + " offline_access"}
		code := p.must(consentAt, codeLoginOf("ann").with(login)).text("data.code")
		check(p.form("token", exchangeOf(code).with(fields{"scope": c.asked})), c.exchange)
		_, token := p.login(loginOf("ann").with(login))
		check(p.form("token", refreshOf(token).with(fields{"scope": c.asked})), c.refresh)
		check(p.refresh(token), granted)
	}
	p.grants("ann").has("data.grants.0.scope", granted)

	// The error names the scope that is too wide, and so does the warning.
	_, token := p.login(loginOf("bob").with(fields{"scope": granted}))
	repeat := func(scope string) answer { return p.form("token", refreshOf(token).with(fields{"scope": scope})) }
	if a := repeat("openid email profile").mentions("'profile'"); strings.Contains(a.Body.String(), "several values") {
		t.Errorf("a list of scopes gets the hint for a list of audiences: %s", a.Body)
	}
	repeat("openid Email").ok().mentions(`"Email"`)

	// A client may go on repeating a scope that the grant has lost.
	p.must("jwt/grant/acme", loginOf("bob").with(fields{"scope": "openid offline_access"})).has("data.scope", "openid")
	check(repeat(granted), "openid")

	// If the profile has offline_access, it is granted like any other scope.
	p.must(accessProfileAt, ordersProfile().with(fields{"scopes": []string{"orders:read", "offline_access"}}))
	_, token = p.login(loginOf("cy").with(fields{"scope": "orders:read offline_access"}))
	check(repeat("orders:read offline_access"), "orders:read offline_access")
	_, token = p.login(loginOf("cy").with(fields{"scope": "orders:read"}))
	check(repeat("orders:read offline_access"), "orders:read")

	for asked, want := range map[string]string{
		"stock:read offline_access":                "stock:read",
		"openid profile offline_access stock:read": "stock:read",
		"offline_access":                           "",
		"openid offline_access":                    rejected,
		"stock:read stock:write":                   rejected,
	} {
		check(p.own(fields{"scope": asked, "resource": "api://stock"}).has("refresh_token", "", "id_token", ""), want)
	}
}
