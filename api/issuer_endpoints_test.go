package api

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
)

func TestTokenEndpointErrors(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.must("jwt/issuers/other", fields{"issuer": "https://other.example"})
	p.must("jwt/issuers/other/profiles/access", ordersProfile())
	p.must("jwt/issuers/other/clients/shop", publicClient())
	foreign := p.must("jwt/grant/other/access", loginOf("ann")).text("data.refresh_token")
	access, token := p.login(loginOf("ann").with(fields{"scope": "orders:read"}))
	code := p.code("ann")
	refresh, exchange := refreshOf(token), exchangeOf(code)
	asWeb := fields{"client_id": "web", "client_secret": p.secret}
	for _, c := range []struct {
		form         fields
		name, reason string
	}{
		{refresh.with(fields{"grant_type": nil}), "invalid_request", ""},
		{refresh.with(fields{"refresh_token": ""}), "invalid_request", ""},
		{refresh.with(fields{"resource": "api://orders", "audience": "api://stock"}), "invalid_request", ""},
		{exchange.with(fields{"code": nil}), "invalid_request", ""},
		{exchange.with(fields{"redirect_uri": nil}), "invalid_request", ""},
		{exchange.with(fields{"code_verifier": nil}), "invalid_request", ""},
		{refresh.with(fields{"grant_type": "password"}), "unsupported_grant_type", ""},
		{refresh.with(fields{"grant_type": "client_credentials"}), "unauthorized_client", ""},
		{refreshOf("nonsense"), "invalid_grant", "unknown"},
		{refreshOf(token[:len(token)-4]), "invalid_grant", "unknown"},
		{refreshOf(foreign), "invalid_grant", "unknown"},
		{refreshOf(access), "invalid_grant", "unknown"},
		{refreshOf(code), "invalid_grant", "unknown"},
		{refreshOf("sgr" + code[3:]), "invalid_grant", "unknown"},
		{exchangeOf(token), "invalid_grant", "unknown"},
		{refresh.with(asWeb), "invalid_grant", "other_client"},
		{exchange.with(asWeb), "invalid_grant", "other_client"},
		{exchange.with(fields{"code_verifier": pkceChallenge}), "invalid_grant", "wrong_verifier"},
		{exchange.with(fields{"code_verifier": "short"}), "invalid_grant", "wrong_verifier"},
		{exchange.with(fields{"redirect_uri": callback + "/"}), "invalid_grant", "wrong_redirect"},
		{refresh.with(fields{"scope": "orders:read orders:write"}), "invalid_scope", ""},
		{refresh.with(fields{"scope": `"orders"`}), "invalid_scope", ""},
		{refresh.with(fields{"resource": "api://stock"}), "invalid_target", ""},
		{exchange.with(fields{"audience": `api://"ö"\`}), "invalid_target", ""},
	} {
		p.form("token", c.form).fails(400, c.name).notes("reason", c.reason).wroteNothing()
	}
	const at = "/issuers/acme/token"
	body := "grant_type=refresh_token&client_id=shop&refresh_token=" + token
	for _, more := range []string{"&client_id=shop", "&scope=&scope=", "&a=%zz", "&a=%ff"} {
		p.send("POST", at, body+more, "Content-Type", formContent).fails(400, "invalid_request")
	}
	p.send("POST", at+"?scope=orders:read", body, "Content-Type", formContent).fails(400, "invalid_request")
	p.send("POST", at, body, "Content-Type", formContent, wire.HeaderNamespace, "team").fails(400, "invalid_request")
	p.send("POST", at, body, "Content-Type", "application/json").fails(415, "invalid_request")
	p.send("POST", at, body+strings.Repeat("&", rest.FormBody), "Content-Type", formContent).fails(413, "invalid_request")
	p.send("GET", at+"?"+body, "").fails(405, "invalid_request")

	// No refusal has used anything up. Unknown parameters are ignored (RFC 6749, section 3.2).
	p.form("token", refresh.with(fields{"state": "x"})).ok().notes("shared_turns", "")
	a := p.form("token", exchange).ok().has("token_type", "Bearer", "expires_in", "900", "scope", "orders:read orders:write")
	if h := a.Header(); h.Get("Cache-Control") != "no-store" || h.Get("Pragma") != "no-cache" || h.Get("Content-Type") != "application/json" {
		t.Errorf("headers %v", h)
	}
}

func TestRepeatAndReuse(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	_, first := p.login(loginOf("ann"))
	lost := p.refresh(first).ok()
	again := p.refresh(first).ok().has("refresh_token", lost.text("refresh_token")).notes("shared_turns", "1")
	if again.text("access_token") == lost.text("access_token") {
		t.Error("the access token was given out twice")
	}
	latest := p.refresh(again.text("refresh_token")).ok()
	p.refresh(first).fails(400, "invalid_grant").notes("reason", "reuse", "generation", "1")
	p.refresh(latest.text("refresh_token")).fails(400, "invalid_grant").notes("reason", "ended")
	p.verify(latest.text("access_token")).has("data.reason", "revoked")
	access, _ := p.login(loginOf("ann")) // waits for the next second
	p.verify(access).has("data.active", "true")

	code := p.code("bob")
	tokens := p.form("token", exchangeOf(code)).ok()
	p.form("token", exchangeOf(code)).fails(400, "invalid_grant").notes("reason", "reuse", "generation", "0")
	p.refresh(tokens.text("refresh_token")).fails(400, "invalid_grant")
	p.verify(tokens.text("access_token")).has("data.reason", "revoked")
}

// scope and resource narrow one access token, and not the refresh token.
func TestRequestNarrowsOnlyTheAccessToken(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	both := []string{"api://orders", "api://bills"}
	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"audience": both}))
	p.root("POST", consentAt, loginOf("ann")).refused(400, wire.ClaimNotAllowed, "aud")
	_, token := p.login(loginOf("ann").with(fields{"aud": both}))
	for _, name := range []string{"resource", "audience"} {
		a := p.form("token", refreshOf(token).with(fields{"scope": " orders:write  orders:write", name: "api://bills"})).ok().has("scope", "orders:write")
		if aud := p.verify(a.text("access_token")).has("data.claims.scope", "orders:write").text("data.claims.aud"); strings.Trim(aud, "[]") != "api://bills" {
			t.Errorf("aud is %s", aud)
		}
		token = a.text("refresh_token")
	}
	p.verify(p.refresh(token).ok().text("access_token")).has("data.claims.scope", "orders:read orders:write", "data.claims.aud", "[api://orders api://bills]")
}

func TestTokensFollowChangesOfClientAndProfile(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	_, token := p.login(loginOf("ann").with(fields{"claims": fields{"role": "clerk"}}))
	code := p.code("bob")
	p.must(clientsAt+"shop", publicClient().with(fields{"redirect_uris": []string{callback + "2"}, "profiles": []string{"stock"}}))
	p.form("token", exchangeOf(code)).fails(400, "invalid_grant").notes("reason", "wrong_redirect")
	p.refresh(token).fails(400, "invalid_grant").notes("reason", "profile_removed")

	p.must(clientsAt+"shop", publicClient().with(fields{"grant_types": nil}))
	p.refresh(token).fails(400, "unauthorized_client")
	p.form("token", exchangeOf(p.code("bob"))).ok().has("refresh_token", "")
	p.must(consentAt, loginOf("bob")).has("data.refresh_token", "", "data.refresh_expires_at", "")

	p.must(clientsAt+"shop", publicClient())
	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"claims": fields{"forbidden": []string{"role"}}}))
	refreshed := p.refresh(token).ok()
	p.verify(refreshed.text("access_token")).has("data.active", "true", "data.claims.role", "")
	token = refreshed.text("refresh_token")
	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"claims": fields{"required": []string{"tier"}}}))
	p.refresh(token).fails(400, "invalid_grant").notes("claim", "tier", "reason", "profile_refuses").wroteNothing()
	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"audience": []string{"api://bills"}}))
	p.refresh(token).fails(400, "invalid_target")
	p.root("DELETE", "jwt/issuers/acme/profiles/access", nil).ok()
	p.refresh(token).fails(400, "invalid_grant").notes("reason", "profile_removed")
	p.must("jwt/issuers/acme/profiles/access", ordersProfile())

	// Clients discard their tokens after a 400, so a fault of the issuer is a 503.
	p.must("jwt/issuers/acme/state", fields{"version": 1, "state": "suspended"})
	for _, a := range []answer{p.refresh(token), p.own(nil)} {
		if a.fails(503, "temporarily_unavailable").wroteNothing().Header().Get("Retry-After") == "" {
			t.Error("no Retry-After")
		}
	}
	p.must("jwt/issuers/acme/state", fields{"version": 1, "state": "active"})
	p.refresh(token).ok()
}

// Rights belong to the grant, so a login under one profile changes those of a login under another.
func TestRefreshLeavesOutWhatItsProfileDoesNotAllow(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	both := []string{"api://orders", "api://bills"}
	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"audience": both, "claims": fields{"allowed": []string{"tier", "email"}}}))
	p.must("jwt/issuers/acme/profiles/web", ordersProfile())
	p.must(clientsAt+"shop", publicClient().with(fields{"profiles": []string{"access", "web"}}))
	p.root("POST", consentAt, loginOf("ann").with(fields{"aud": both, "claims": fields{"role": "clerk"}})).refused(400, wire.ClaimNotAllowed, "role")
	_, token := p.login(loginOf("ann").with(fields{"aud": both, "claims": fields{"email": "ann@example.com"}}))
	p.must("jwt/grant/acme/web", loginOf("ann").with(fields{"claims": fields{"role": "clerk", "tier": "gold"}}))
	a := p.refresh(token).ok()
	p.verify(a.text("access_token")).has("data.claims.role", "", "data.claims.tier", "gold", "data.claims.email", "ann@example.com")

	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"claims": fields{"allowed": []string{"tier"}}}))
	v := p.verify(p.refresh(a.text("refresh_token")).ok().text("access_token")).has("data.claims.email", "", "data.claims.tier", "gold")
	if aud := v.text("data.claims.aud"); strings.Trim(aud, "[]") != "api://orders" {
		t.Errorf("aud is %s", aud)
	}
}

func TestLoginTooLongToEncryptChangesNothing(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.must("transit/keys/box", fields{"type": "aes256-gcm96"})
	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"max_token_bytes": 2000, "encrypt": fields{"transit_key": "box", "alg": "dir", "enc": "A256GCM"}}))
	p.root("POST", consentAt, loginOf("ann").with(fields{"claims": fields{"name": strings.Repeat("a", 1000)}})).refused(400, wire.ClaimNotAllowed, "encrypted")
	p.must("jwt/grants/acme", fields{"sub": "ann"}).has("data.grants", "[]")
}

func TestInvalidTokensOfPublicClientsRunNoBarrier(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	_, token := p.login(loginOf("ann"))
	barriers := func() string {
		_, rest, found := strings.Cut(p.root("GET", "sys/metrics?format=prometheus", nil).Body.String(), "\nsignet_barrier_seconds_count ")
		if !found {
			t.Fatal("no such metric")
		}
		count, _, _ := strings.Cut(rest, "\n")
		return count
	}
	before := barriers()
	for _, text := range []string{"x", token[:70]} {
		p.form("revoke", fields{"client_id": "shop", "token": text}).ok().notes("reason", "unknown")
	}
	if after := barriers(); after != before {
		t.Errorf("the count of barriers went from %s to %s", before, after)
	}
	if p.form("revoke", fields{"client_id": "shop", "token": token}).ok(); barriers() == before {
		t.Error("a valid token was revoked without a barrier")
	}
}

func TestClientCredentials(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	for _, c := range []struct {
		form    fields
		profile string
	}{{nil, "access"}, {fields{"scope": "orders:read"}, "access"}, {fields{"scope": "stock:read"}, "stock"}, {fields{"resource": "api://stock"}, "stock"}} {
		scope, _ := c.form["scope"].(string)
		a := p.own(c.form).ok().has("token_type", "Bearer", "refresh_token", "", "scope", scope).notes("grant_type", "client_credentials").wroteNothing()
		v := p.verify(a.text("access_token")).has("data.claims.sub", "web", "data.claims.client_id", "web", "data.claims.scope", scope)
		if r := a.record(); r.Profile != c.profile || r.Application != "web" || r.JTI != v.text("data.claims.jti") {
			t.Errorf("%v is recorded as %+v", c.form, r)
		}
	}
	p.own(nil).has("expires_in", "900")
	p.own(fields{"scope": "orders:read stock:read"}).fails(400, "invalid_scope")
	p.own(fields{"scope": "orders:read", "resource": "api://stock"}).fails(400, "invalid_scope")
	p.own(fields{"resource": "api://bills"}).fails(400, "invalid_target")

	p.policy("web", `path "jwt/sign/acme/access" { capabilities = ["update"] }`)
	p.own(fields{"resource": "api://stock"}).fails(400, "unauthorized_client")
	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"claims": fields{"required": []string{"role"}}}))
	p.own(nil).fails(400, "unauthorized_client").notes("claim", "role")
	p.root("DELETE", "jwt/issuers/acme/profiles/stock", nil).ok()
	p.must("jwt/issuers/acme/profiles/access", fields{"audience": []string{"api://orders", "api://bills"}})
	p.own(nil).fails(400, "invalid_target")
	p.root("DELETE", "jwt/issuers/acme/profiles/access", nil).ok()
	p.own(nil).fails(400, "unauthorized_client")
}

func TestEncryptedProfileAtTheTokenEndpoint(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.must("transit/keys/box", fields{"type": "aes256-gcm96"})
	p.must("transit/keys/box/config", fields{"deletion_allowed": true})
	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"encrypt": fields{"transit_key": "box", "alg": "dir", "enc": "A256GCM"}}))
	access, token := p.login(loginOf("ann"))
	refreshed := p.refresh(token).ok().notes("encrypted_key", "box")
	for _, nested := range []string{access, refreshed.text("access_token"), p.form("token", exchangeOf(p.code("ann"))).ok().text("access_token"), p.own(nil).ok().text("access_token")} {
		if strings.Count(nested, ".") != 4 {
			t.Fatalf("not a JWE: %s", nested)
		}
		p.must("jwt/decrypt/acme", fields{"token": nested}).has("data.active", "true")
	}
	p.form("revoke", fields{"client_id": "shop", "token": access}).ok()
	p.must("jwt/decrypt/acme", fields{"token": access}).has("data.reason", "revoked")
	p.root("DELETE", "transit/keys/box", nil).ok()
	p.refresh(refreshed.text("refresh_token")).fails(503, "temporarily_unavailable").wroteNothing()
}

func TestCORSAtTheEndpointsOfAnIssuer(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	_, token := p.login(loginOf("ann"))
	for endpoint, origin := range map[string]string{"token": "*", "revoke": "*", "introspect": ""} {
		preflight := p.send("OPTIONS", "/issuers/acme/"+endpoint, "", "Origin", "https://shop.example", "Access-Control-Request-Method", "POST")
		if h := preflight.Header(); (preflight.Code == 204 && h.Get("Access-Control-Allow-Methods") == "POST" && strings.Contains(h.Get("Access-Control-Allow-Headers"), "Authorization")) != (origin != "") {
			t.Errorf("preflight of %s: %d %v", endpoint, preflight.Code, h)
		}
		served := p.form(endpoint, refreshOf(token).with(fields{"token": "x"}), wire.HeaderToken, rootToken).ok()
		for _, a := range []answer{preflight, served, p.form(endpoint, nil), p.send("GET", "/issuers/acme/"+endpoint, "")} {
			if h := a.Header(); h.Get("Access-Control-Allow-Origin") != origin || h.Get("Access-Control-Allow-Credentials") != "" {
				t.Errorf("%s: %d %v", endpoint, a.Code, h)
			}
		}
	}
}
