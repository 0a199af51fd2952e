package api

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

func (p *provider) revoke(token string) answer {
	return p.form("revoke", fields{"client_id": "shop", "token": token})
}

// encrypts makes a profile encrypt its tokens with a new RSA key.
func (p *provider) encrypts(profile, key string) {
	p.t.Helper()
	p.must("transit/keys/"+key, fields{"type": "rsa-2048"})
	p.must("jwt/issuers/acme/profiles/"+profile, ordersProfile().with(fields{"encrypt": fields{"transit_key": key, "alg": "RSA-OAEP-256", "enc": "A256GCM"}}))
}

// meanwhile sends a request as root, right after the next audit record of the given type.
func (p *provider) meanwhile(recordType, method, path string, body fields) {
	p.after(recordType, func() {
		if w := do(p.Server, method, "/v1/"+path, rootToken, string(mustMarshal(p.t, body))); w.Code > 299 {
			p.t.Errorf("%s: %s", path, w.Body)
		}
	})
}

func TestPublicClientDecryptsOnlyWithItsOwnKeys(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.encrypts("access", "own")
	p.encrypts("stock", "other")
	others := p.must("jwt/sign/acme/stock", fields{"sub": "ann"}).text("data.token")
	p.revoke(others).fails(400, "unsupported_token_type").notes("encrypted_key", "")

	own, _ := p.login(loginOf("ann"))
	p.revoke(own).ok().notes("encrypted_key", "own")
	p.must("jwt/decrypt/acme", fields{"token": own}).has("data.reason", "revoked")
}

// Anybody can send a JWE with the right kid. It is decrypted with a durable record, or not at all.
func TestPublicClientDecryptsOnlyWithARecord(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.encrypts("access", "own")
	token, _ := p.login(loginOf("ann"))
	damaged := token[:strings.LastIndex(token, ".")+1] + strings.Repeat("A", 22)
	for range 2000 { // more than a source's burst of bytes, however slowly they are sent
		a := p.revoke(damaged)
		if a.Code == 429 {
			a.fails(429, "temporarily_unavailable").notes("encrypted_key", "")
			return
		}
		if r := a.ok().notes("encrypted_key", "own").record(); r.Seq == 0 {
			t.Fatalf("a decryption has no durable record: %+v", r)
		}
	}
	t.Error("decryptions without a credential have no limit")
}

func TestUsedCodeRevokesNothingWithoutACredential(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	code := p.code("ann")
	tokens := p.form("token", exchangeOf(code)).ok()
	p.revoke(code).ok().wroteNothing().notes("reason", "used_code")
	p.verify(tokens.text("access_token")).has("data.active", "true")
	next := p.refresh(tokens.text("refresh_token")).ok().text("refresh_token")

	p.must("jwt/revoke/acme", fields{"token": code})
	p.refresh(next).fails(400, "invalid_grant").notes("reason", "ended")

	unused := p.code("bob")
	p.revoke(unused).ok()
	p.form("token", exchangeOf(unused)).fails(400, "invalid_grant").notes("reason", "ended")
}

func TestNoOtherRefusalHidesAReuse(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	var old, newest [3]string
	for n, sub := range []string{"ann", "bob", "cy"} {
		_, old[n] = p.login(loginOf(sub))
		newest[n] = p.refresh(p.refresh(old[n]).ok().text("refresh_token")).ok().text("refresh_token")
	}
	reuse := func(n int, more fields) {
		t.Helper()
		p.form("token", refreshOf(old[n]).with(more)).fails(400, "invalid_grant").notes("reason", "reuse")
		p.refresh(newest[n]).fails(400, "invalid_grant").notes("reason", "ended")
	}
	_, token := p.login(loginOf("di"))
	p.must("sys/quotas/rate-limit/q", fields{"path": "jwt/token/acme", "per": "application", "rate": 1, "interval": "24h"})
	reuse(0, fields{"resource": "api://none"})
	reuse(1, fields{"scope": "none"})
	token = p.refresh(token).ok().text("refresh_token")
	p.refresh(token).fails(429, "temporarily_unavailable")
	reuse(2, nil)
}

func TestLimitPerTokenIsEachUsersShareOfAPublicClient(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	_, laptop := p.login(loginOf("ann"))
	_, phone := p.login(loginOf("ann"))
	_, bob := p.login(loginOf("bob"))
	_, cy := p.login(loginOf("cy"))
	p.must("sys/quotas/rate-limit/all", fields{"path": "jwt/token/acme", "per": "application", "rate": 2, "interval": "24h"})
	p.must("sys/quotas/rate-limit/each", fields{"path": "jwt/token/acme", "per": "token", "rate": 1, "interval": "24h"})
	p.refresh(laptop).ok()
	p.refresh(laptop).fails(429, "temporarily_unavailable").says("error_description", "each")
	p.refresh(phone).fails(429, "temporarily_unavailable")
	p.refresh(bob).ok()
	p.refresh(cy).fails(429, "temporarily_unavailable").says("error_description", "all")
}

// A caller who may only list or replace grants cannot have a guess at a token's subject hashed.
func TestSubjectOfAGrantRequestHasItsOwnHash(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	seen := map[string]string{}
	for _, a := range []answer{p.must(consentAt, codeLoginOf("ann")), p.grants("ann"), p.must("jwt/grant/acme", loginOf("ann"))} {
		r := a.record()
		if len(r.Claims) != 1 || !strings.HasPrefix(r.Claims[0].Value, audit.HashPrefix) || seen[r.Claims[0].Value] != "" {
			t.Fatalf("%s has the claims %+v, after %v", r.Operation, r.Claims, seen)
		}
		seen[r.Claims[0].Value] = r.Operation
	}
}

func TestCustomSecretOfAClientWarns(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	custom := fields{"secret_id": "aaaaaaaaaaaaaaaa"}
	p.must("auth/approle/role/web/custom-secret-id", custom).says("warnings", "OAuth client")
	p.must("auth/approle/role/web/secret-id", nil).has("warnings", "")
	p.must("auth/approle/role/job", fields{"application": "web"})
	p.must("auth/approle/role/job/custom-secret-id", custom).has("warnings", "")
}

// A change between a request's checks and its commit.
func TestGrantIsDecidedOnTheClientAtTheCommit(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	code := p.code("ann")
	p.meanwhile(audit.TypeIntent, "PUT", clientsAt+"shop", publicClient().with(fields{"grant_types": []string{"authorization_code"}}))
	p.form("token", exchangeOf(code)).ok().has("refresh_token", "")

	stockOnly := publicClient().with(fields{"profiles": []string{"stock"}})
	p.meanwhile(audit.TypeIntent, "PUT", clientsAt+"shop", stockOnly)
	p.root("POST", consentAt, loginOf("bob")).refused(400, wire.BadRequest, "not among the profiles")
	p.grants("bob").has("data.grants", "[]")

	p.must(clientsAt+"shop", publicClient())
	p.meanwhile(audit.TypeIntent, "PUT", clientsAt+"shop", stockOnly)
	p.root("POST", "jwt/grant/acme", loginOf("ann").with(fields{"scope": "orders:read"})).refused(400, wire.ClaimNotAllowed, "scope")
	p.grants("ann").has("data.grants.0.scope", "orders:read orders:write")
}

// The client's application fills the templates of a user's token, also where it is not the caller.
func TestUserTokensAreWithheldAfterTheApplicationChanges(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	tenant := func(name string) fields { return fields{"metadata": fields{"tenant": name}} }
	p.meanwhile(audit.TypeIntent, "POST", "identity/applications/shop", tenant("blue"))
	p.root("POST", consentAt, loginOf("ann")).refused(409, wire.OutcomeUnknown, "withheld")
	p.meanwhile(audit.TypeOutcome, "POST", "identity/applications/shop", tenant("red"))
	p.root("POST", consentAt, loginOf("bob")).refused(409, wire.OutcomeUnknown, "withheld")
	p.meanwhile(audit.TypeOutcome, "POST", "identity/applications/shop/block", fields{"reason": "a test"})
	p.root("POST", consentAt, loginOf("cy")).refused(409, wire.OutcomeUnknown, "withheld")
}
