package api

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestClientAuthentication(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	webID := p.root("GET", "auth/approle/role/web/role-id", nil).text("data.role_id")
	siblingID, sibling := p.role("sibling", fields{"application": "web"})
	shopID, shopSecret := p.role("shop", fields{"application": "shop"})
	own := fields{"grant_type": "client_credentials"}
	post := func(id, secret string) answer {
		return p.form("token", own.with(fields{"client_id": id, "client_secret": secret}))
	}
	for _, id := range []string{"web", webID} {
		post(id, p.secret).ok()
		p.form("token", own.with(fields{"client_id": id}), basicAuth(id, p.secret)...).ok()
	}
	_, token := p.login(loginOf("ann"))
	p.form("token", refreshOf(token).with(fields{"client_id": nil}), basicAuth("shop", "")...).ok()
	p.form("token", refreshOf(token), "Authorization", "Bearer expired").ok() // pages add the header to every request

	p.form("token", own.with(fields{"client_secret": p.secret}), basicAuth("web", p.secret)...).fails(400, "invalid_request")
	p.form("token", own.with(fields{"client_id": "shop"}), basicAuth("web", p.secret)...).fails(400, "invalid_request")

	// All failures look the same, but for a hint that depends on the request alone. Only a request that could be a page's lacks the challenge.
	unknown := post("nobody", p.secret)
	invalid := func(a answer, challenge bool) answer {
		t.Helper()
		if got := a.Header().Get("WWW-Authenticate"); strings.HasPrefix(got, "Basic ") != challenge {
			t.Errorf("WWW-Authenticate is %q", got)
		}
		return a.fails(401, "invalid_client").has("errors", unknown.text("errors"), "code", "invalid_credentials").wroteNothing()
	}
	for _, pair := range [][2]string{
		{"nobody", ""}, {"web", ""}, {"web", p.secret + "x"}, {"WEB", p.secret}, {"web", sibling}, {siblingID, sibling}, {"shop", shopSecret}, {shopID, shopSecret},
	} {
		described := post("nobody", pair[1]).text("error_description")
		invalid(post(pair[0], pair[1]), false).has("error_description", described)
		invalid(p.form("token", own, basicAuth(pair[0], pair[1])...), true).has("error_description", described)
	}
	invalid(p.form("token", own), true)
	invalid(p.form("token", own, "Authorization", "Basic !"), true)
	invalid(p.form("token", own, wire.HeaderToken, rootToken), true)
	invalid(p.send("POST", "/issuers/absent/token", "client_id=shop", "Content-Type", formContent), false)

	for _, name := range []string{"web", "shop"} {
		p.must("identity/applications/"+name+"/block", fields{"reason": "a test"})
	}
	for name, a := range map[string]answer{"web": post("web", p.secret), "shop": p.refresh(token)} {
		if r := invalid(a, false).record(); r.Application != name {
			t.Errorf("the refusal of %s is recorded as %+v", name, r)
		}
	}
	p.must("identity/applications/web/unblock", nil)

	// The role is checked at every request.
	p.must("auth/approle/role/web", fields{"token_bound_cidrs": "192.0.2.0/24"})
	invalid(p.own(nil), true).notes("cause", "address")
	p.must("auth/approle/role/web", fields{"token_bound_cidrs": "127.0.0.1", "bind_secret_id": false})
	invalid(post("web", ""), false).notes("cause", "client")
	p.root("DELETE", "auth/approle/role/web", nil).ok()
	invalid(p.own(nil), true)
}

func TestPoliciesAtTheEndpointsOfAnIssuer(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	access, token := p.login(loginOf("ann"))
	about, web := fields{"token": access}, basicAuth("web", p.secret)
	p.form("introspect", about, web...).fails(403, "access_denied")
	const allow = `path "jwt/introspect/acme" { capabilities = ["update"] }`
	p.policy("web", allow)
	p.policy("shop", allow)
	p.form("introspect", about, web...).has("active", "true", "client_id", "shop")
	p.form("introspect", fields{"token": token, "client_id": "web", "client_secret": p.secret}).has("active", "false")
	p.form("introspect", about.with(fields{"client_id": "shop"})).fails(401, "invalid_client")
	p.send("POST", "/v1/jwt/introspect/acme", "token=x", append(web, "Content-Type", formContent)...).fails(401, "invalid_client") // names count only below /issuers/

	// A role that is no client needs a policy, as below /v1/.
	gateway := basicAuth(p.role("gateway", fields{"token_policies": "web"}))
	p.form("introspect", about, gateway...).has("active", "true")
	p.form("revoke", about, gateway...).fails(403, "access_denied")
	p.form("introspect", about, "Authorization", "bearer "+rootToken).has("active", "true")
	if h := p.form("introspect", about, "Authorization", "Bearer wrong").fails(401, "invalid_client").Header(); !strings.Contains(strings.Join(h.Values("WWW-Authenticate"), " "), "Bearer") {
		t.Errorf("no challenge for the scheme that the caller used: %v", h)
	}

	for _, name := range []string{"web", "shop"} {
		p.must("sys/policies/acl/"+name, fields{"policy": `path "jwt/token/acme" { capabilities = ["deny"] }
path "jwt/revocation/acme" { capabilities = ["deny"] }`}).has("warnings", "")
	}
	p.own(nil).fails(400, "unauthorized_client").has("code", "permission_denied")
	p.refresh(token).fails(400, "unauthorized_client").wroteNothing()
	p.form("revoke", about, web...).fails(403, "access_denied")
	p.form("revoke", about.with(fields{"client_id": "shop"})).fails(403, "access_denied")
}

// A secret id with n uses serves n requests, including the one that exhausts it.
func TestLimitedSecretIDAtTheTokenEndpoint(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	_, token := p.login(loginOf("ann").with(fields{"client_id": "web"}))
	for _, form := range []fields{{"grant_type": "client_credentials"}, refreshOf(token).with(fields{"client_id": nil})} {
		limited := basicAuth("web", p.must("auth/approle/role/web/secret-id", fields{"num_uses": 2}).text("data.secret_id"))
		p.form("token", form, limited...).ok()
		p.form("token", form, limited...).ok()
		p.form("token", form, limited...).fails(401, "invalid_client")
	}
}

func TestQuotasAtTheTokenEndpoint(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	limit := func(per string) {
		p.must("sys/quotas/rate-limit/q", fields{"path": "jwt/token/acme", "per": per, "rate": 2, "interval": "24h"})
	}
	limited := func(a answer) {
		t.Helper()
		if a.fails(429, "temporarily_unavailable").wroteNothing().Header().Get("Retry-After") == "" {
			t.Error("no Retry-After")
		}
	}
	_, token := p.login(loginOf("ann"))
	refresh := func(times int) {
		t.Helper()
		for range times {
			token = p.refresh(token).ok().text("refresh_token")
		}
	}
	limit("application")
	for range 3 { // a name alone uses up nobody's quota
		p.refresh("nonsense").fails(400, "invalid_grant")
		p.form("token", fields{"client_id": "web"}).fails(401, "invalid_client")
	}
	refresh(2)
	limited(p.refresh(token))
	p.own(nil).ok()
	p.own(nil).ok()
	limited(p.own(nil))

	limit("token") // the users of a public client share no token
	refresh(3)
	p.own(nil).ok()
	p.own(nil).ok()
	limited(p.own(nil))

	limit("source")
	refresh(2)
	limited(p.refresh(token))
}
