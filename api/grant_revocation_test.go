package api

import (
	"testing"
)

func TestRefreshTokenAtTheEndOfASentence(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	_, token := p.login(loginOf("ann"))
	token = p.refresh(token + ".").ok().text("refresh_token")
	p.form("revoke", fields{"client_id": "shop", "token": token + "."}).ok()
	p.refresh(token).fails(400, "invalid_grant").notes("reason", "ended")
}

// Anybody can give a public client's name, so only its live tokens count toward its limit.
func TestDeadTokensUseNoQuotaOfAPublicClient(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	revoke := func(token string) answer { return p.form("revoke", fields{"client_id": "shop", "token": token}) }
	_, dead := p.login(loginOf("ann"))
	revoke(dead).ok()
	others := p.own(nil).ok().text("access_token")
	access, live := p.login(loginOf("bob"))
	p.must("sys/quotas/rate-limit/q", fields{"path": "jwt/revocation/acme", "per": "application", "rate": 1, "interval": "24h"})
	for range 2 {
		revoke(dead).ok()
		revoke(others).fails(400, "unauthorized_client")
	}
	revoke(access).ok()
	revoke(live).fails(429, "temporarily_unavailable").wroteNothing()
}

func TestRevocationWarningsRevealNothingToOtherCallers(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"subject": "^user:"}))
	p.root("DELETE", "jwt/issuers/acme/profiles/stock", nil).ok()
	p.policy("revoker", `path "jwt/revoke/acme" { capabilities = ["update"] }`)
	token := p.must("auth/token/create", fields{"policies": []string{"revoker"}}).text("auth.client_token")
	p.must("jwt/revoke/acme", fields{"sub": "ann", "client_id": "shop"}).says("warnings", "had no grant").says("warnings", "doesn't match the subject pattern")
	p.send("POST", "/v1/jwt/revoke/acme", `{"sub":"ann","client_id":"shop"}`, "X-Vault-Token", token).ok().has("warnings", "")
}
