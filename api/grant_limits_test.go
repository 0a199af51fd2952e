package api

import (
	"testing"
)

func TestClientCredentialsCountTowardTheLimitsOnSigning(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	orders, stock := fields{"resource": "api://orders"}, fields{"resource": "api://stock"}
	for _, per := range []string{"source", "token", "application"} {
		p.must("sys/quotas/rate-limit/q", fields{"path": "jwt/sign/acme/access", "per": per, "rate": 1, "interval": "24h"})
		p.own(orders).ok()
		if r := p.own(orders).fails(429, "temporarily_unavailable").record(); r.Seq != 0 {
			t.Errorf("the record of a limited request is not throttled: %+v", r)
		}
		p.own(stock).ok()
		_, token := p.login(loginOf("ann").with(fields{"client_id": "web"}))
		p.form("token", refreshOf(token).with(fields{"client_id": nil}), basicAuth("web", p.secret)...).ok()
	}

	// A limit that covers both paths counts once.
	p.must("sys/quotas/rate-limit/q", fields{"path": "jwt/*", "per": "application", "rate": 2, "interval": "24h"})
	p.own(orders).ok()
	p.own(orders).ok()
	p.own(orders).fails(429, "temporarily_unavailable")
}

func TestRevokingAnotherClientsTokenCountsTowardTheLimitsOnRevoke(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.policy("web", `path "jwt/*" { capabilities = ["update"] }`)
	revoke := func(token string) answer {
		return p.form("revoke", fields{"token": token}, basicAuth("web", p.secret)...)
	}
	first, _ := p.login(loginOf("ann"))
	access, refresh := p.login(loginOf("bob"))
	p.must("sys/quotas/rate-limit/q", fields{"path": "jwt/revoke/acme", "per": "application", "rate": 1, "interval": "24h"})
	revoke(first).ok()
	revoke(access).fails(429, "temporarily_unavailable").wroteNothing()
	revoke(refresh).fails(429, "temporarily_unavailable").wroteNothing()
	revoke(p.own(nil).ok().text("access_token")).ok()
}
