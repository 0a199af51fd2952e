package api

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

func (p *provider) auditLog() string {
	p.t.Helper()
	log, err := os.ReadFile(filepath.Join(p.dir, "audit", "audit.log"))
	if err != nil {
		p.t.Fatal(err)
	}
	return string(log)
}

// The records of one login name the same family and user, and hold no secret and no claim in clear.
func TestAuditRecordsOfALogin(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const sub, email, role = "user:confidential", "ann@confidential.example", "confidential-role"
	consent := p.must(consentAt, codeLoginOf(sub).with(fields{"claims": fields{"email": email, "role": role}})).notes("scope", "orders:read orders:write", "generation", "0")
	exchange := p.form("token", exchangeOf(consent.text("data.code"))).ok().notes("grant_type", "authorization_code", "generation", "0")
	refresh := p.refresh(exchange.text("refresh_token")).ok().notes("grant_type", "refresh_token", "generation", "1")
	jti := p.verify(refresh.text("access_token")).text("data.claims.jti")
	p.must("jwt/grant/acme", loginOf(sub).with(fields{"claims": fields{"role": role}})).notes("rights", consent.record().Fields["rights"], "client_id", "shop")
	p.grants(sub)
	revoke := p.form("revoke", fields{"client_id": "shop", "token": refresh.text("refresh_token")}).ok().notes("generation", "2")

	first := consent.record()
	if first.JTI != "" || first.KID != "" || len(first.Fields["family"]) != 16 || first.Fields["rights"] == "" || len(first.Claims) != 1 {
		t.Fatalf("a code is recorded as %+v", first)
	}
	if r := refresh.record(); r.JTI != jti || r.KID == "" || r.Output == "" || r.DisplayName != "public client" || r.Application != "shop" {
		t.Errorf("a refresh is recorded as %+v", r)
	}
	for _, c := range []struct {
		answer
		operation, path string
	}{{consent, "jwt/grant", consentAt}, {exchange, "jwt/token", "jwt/token/acme"}, {refresh, "jwt/token", "jwt/token/acme"}, {revoke, "jwt/revocation", "jwt/revocation/acme"}} {
		r := c.notes("client_id", "shop", "family", first.Fields["family"]).record()
		if len(c.records) != 2 || c.records[0].Type != audit.TypeIntent || r.Type != audit.TypeOutcome || r.Outcome != audit.OutcomeOK || r.Seq == 0 ||
			r.Operation != c.operation || r.Path != c.path || r.Issuer != "acme" || r.Profile != "access" {
			t.Errorf("%s is recorded as %+v", c.operation, c.records)
		}
	}
	for _, a := range []answer{exchange, refresh, revoke} {
		if r := a.record(); !strings.Contains(string(mustMarshal(t, r.Claims)), first.Claims[0].Value) {
			t.Errorf("%s does not name the user: %+v", r.Operation, r.Claims)
		}
	}
	log := p.auditLog()
	for _, secret := range []string{sub, email, role, pkceVerifier, p.secret, consent.text("data.code"), refresh.text("refresh_token"), refresh.text("access_token")} {
		if strings.Contains(log, secret) {
			t.Errorf("the audit log has %s", secret)
		}
	}
}

// Anybody can give a public client's name, so the name alone must not fill a disk.
func TestPublicClientCannotFillTheLogs(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	_, ended := p.login(loginOf("ann"))
	p.must("jwt/revoke/acme", fields{"token": ended})
	for _, c := range []struct {
		endpoint string
		form     fields
	}{
		{"token", refreshOf("nonsense")}, {"token", refreshOf(ended)}, {"token", fields{"client_id": "shop"}},
		{"token", refreshOf("x").with(fields{"resource": "a", "audience": "b"})}, {"revoke", fields{"client_id": "shop", "token": ended}},
	} {
		// A throttled record gets its sequence number later, if it is written at all.
		if a := p.form(c.endpoint, c.form).wroteNothing(); len(a.records) != 1 || a.record().Seq != 0 || a.record().DisplayName != "public client" {
			t.Errorf("%s %v is recorded as %+v", c.endpoint, c.form, a.records)
		}
	}
	if r := p.own(fields{"scope": "none"}).record(); r.Seq == 0 {
		t.Errorf("the record of a client with a secret is throttled: %+v", r)
	}
}

// If the audit log fails after the commit, no token is sent, and the client loses nothing.
func TestTokensAreWithheldWithoutTheirRecord(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	_, token := p.login(loginOf("ann"))
	log := filepath.Join(p.dir, "audit")
	move := func(from, to string) {
		if err := os.Rename(from, to); err != nil {
			t.Error(err)
		}
	}
	for _, send := range []func() answer{
		func() answer { return p.refresh(token).fails(409, "temporarily_unavailable") },
		func() answer { return p.root("POST", consentAt, loginOf("bob")) },
	} {
		p.after(string(audit.TypeIntent), func() { move(log, log+".gone") })
		if a := send().refused(409, wire.OutcomeUnknown, "withheld"); a.record().Outcome != audit.OutcomeWithheld {
			t.Errorf("records: %+v", a.records)
		}
		p.own(nil).fails(503, "temporarily_unavailable").has("code", "audit_unavailable")
		move(log+".gone", log)
		for deadline := time.Now().Add(time.Minute); p.KMS.Core.Audit.Err() != nil && time.Now().Before(deadline); {
			time.Sleep(10 * time.Millisecond)
		}
	}
	p.refresh(token).ok().notes("shared_turns", "1")
}

// A change between the audit record and the response withholds the tokens.
func TestTokensAreWithheldAfterAccessLoss(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	meanwhile := func(recordType, path string, body fields) {
		p.after(recordType, func() {
			if w := do(p.Server, "POST", "/v1/"+path, rootToken, string(mustMarshal(t, body))); w.Code > 299 {
				t.Errorf("%s: %s", path, w.Body)
			}
		})
	}
	outcome, request := string(audit.TypeOutcome), string(audit.TypeRequest)
	meanwhile(outcome, "jwt/revoke/acme", fields{"sub": "bob"})
	p.root("POST", consentAt, loginOf("bob")).refused(409, wire.OutcomeUnknown, "withheld")
	meanwhile(request, clientsAt+"web", secretClient())
	p.own(nil).fails(503, "temporarily_unavailable")
	meanwhile(request, "sys/policies/acl/web", fields{"policy": "# nothing"})
	p.own(nil).fails(400, "unauthorized_client")
	for _, c := range []struct {
		sub, path string
		body      fields
	}{
		{"ann", "jwt/revoke/acme", fields{"sub": "ann", "client_id": "shop"}},
		{"cy", clientsAt + "shop", publicClient()},
		{"di", "jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"ttl": 60})},
		{"ed", "identity/applications/shop/block", fields{"reason": "a test"}},
	} {
		_, token := p.login(loginOf(c.sub))
		meanwhile(outcome, c.path, c.body)
		if a := p.refresh(token).fails(409, "temporarily_unavailable"); a.record().Outcome != audit.OutcomeWithheld {
			t.Errorf("after %s: %+v", c.path, a.record())
		}
	}
}
