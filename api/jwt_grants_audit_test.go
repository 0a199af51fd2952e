package api_test

import (
	"os"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/poll"
)

// The records of one login name the same family and user, and hold no secret and no claim in clear.
func TestAuditRecordsOfALogin(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const sub, email, role = "user:confidential", "ann@confidential.example", "confidential-role"
	consent := p.Post(consentPath, codeLoginRequest(sub).With(fields{"claims": fields{"email": email, "role": role}})).
		WantOK().
		WantAuditField("scope", "orders:read orders:write").
		WantAuditField("generation", "0")
	exchange := p.postForm("token", exchangeForm(consent.Value("data.code"))).
		WantOK().
		WantAuditField("grant_type", "authorization_code").
		WantAuditField("generation", "0")
	refresh := p.refresh(exchange.Value("refresh_token")).
		WantOK().
		WantAuditField("grant_type", "refresh_token").
		WantAuditField("generation", "1")
	jti := p.verify(refresh.Value("access_token")).Value("data.claims.jti")
	p.Post("jwt/grant/acme", loginRequest(sub).With(fields{"claims": fields{"role": role}})).
		WantOK().
		WantAuditField("rights", consent.Record().Fields["rights"]).
		WantAuditField("client_id", "shop")
	p.grants(sub)
	revoke := p.postForm("revoke", fields{"client_id": "shop", "token": refresh.Value("refresh_token")}).
		WantOK().
		WantAuditField("generation", "2")

	first := consent.Record()
	resttest.WantEqual(t, "the jti of a code", first.JTI, "")
	resttest.WantEqual(t, "the kid of a code", first.KID, "")
	resttest.WantEqual(t, "the length of the family", len(first.Fields["family"]), 16)
	if first.Fields["rights"] == "" {
		t.Error("the record of a code has no rights")
	}
	if len(first.Claims) != 1 {
		t.Fatalf("the record of a code has the claims %v, want one", first.Claims)
	}

	r := refresh.Record()
	resttest.WantEqual(t, "the jti of a refresh", r.JTI, jti)
	resttest.WantEqual(t, "the display name of a refresh", r.DisplayName, "public client")
	resttest.WantEqual(t, "the application of a refresh", r.Application, "shop")
	if r.KID == "" {
		t.Error("the record of a refresh has no kid")
	}
	if r.Output == "" {
		t.Error("the record of a refresh has no hash of the token")
	}

	for _, c := range []struct {
		resp            *resttest.Response
		operation, path string
	}{
		{consent, "jwt/grant", consentPath},
		{exchange, "jwt/token", "jwt/token/acme"},
		{refresh, "jwt/token", "jwt/token/acme"},
		{revoke, "jwt/revocation", "jwt/revocation/acme"},
	} {
		r := c.resp.WantAuditField("client_id", "shop").WantAuditField("family", first.Fields["family"]).Record()
		c.resp.WantThrottled(false)
		c.resp.WantEqual("the number of records", len(c.resp.Records), 2)
		c.resp.WantEqual("the first record's type", c.resp.Records[0].Type, audit.TypeIntent)
		c.resp.WantEqual("the last record's type", r.Type, audit.TypeOutcome)
		c.resp.WantEqual("the audited outcome", r.Outcome, audit.OutcomeOK)
		c.resp.WantEqual("the audited operation", r.Operation, c.operation)
		c.resp.WantEqual("the audited path", r.Path, c.path)
		c.resp.WantEqual("the audited issuer", r.Issuer, "acme")
		c.resp.WantEqual("the audited profile", r.Profile, "access")
	}

	for _, a := range []*resttest.Response{exchange, refresh, revoke} {
		if r := a.Record(); !strings.Contains(string(resttest.Marshal(t, r.Claims)), first.Claims[0].Value) {
			t.Errorf("%s does not name the user: %+v", r.Operation, r.Claims)
		}
	}

	log := p.AuditLog()

	for _, secret := range []string{
		sub,
		email,
		role,
		pkceVerifier,
		p.secret,
		consent.Value("data.code"),
		refresh.Value("refresh_token"),
		refresh.Value("access_token"),
	} {
		if strings.Contains(log, secret) {
			t.Errorf("the audit log has %s", secret)
		}
	}
}

// Anybody can give a public client's name, so the name alone must not fill a disk.
func TestPublicClientCannotFillTheLogs(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	_, ended := p.login(loginRequest("ann"))
	p.Post("jwt/revoke/acme", fields{"token": ended}).WantOK()

	for _, c := range []struct {
		endpoint string
		form     fields
	}{
		{"token", refreshForm("nonsense")}, {"token", refreshForm(ended)}, {"token", fields{"client_id": "shop"}},
		{"token", refreshForm("x").With(fields{"resource": "a", "audience": "b"})},
		{"revoke", fields{"client_id": "shop", "token": ended}},
	} {
		// A throttled record gets its sequence number later, if it is written at all.
		resp := p.postForm(c.endpoint, c.form).WantNoWrite()
		resp.WantEqual("the number of audit records", len(resp.Records), 1)
		resp.WantThrottled(true)
		resp.WantEqual("the audited DisplayName", resp.Record().DisplayName, "public client")
	}

	p.clientCredentials(fields{"scope": "none"}).WantThrottled(false)
}

// If the audit log fails after the commit, no token is sent, and the client loses nothing.
func TestTokensAreWithheldWithoutTheirRecord(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	_, token := p.login(loginRequest("ann"))
	log := p.AuditDir
	move := func(from, to string) {
		if err := os.Rename(from, to); err != nil {
			t.Error(err)
		}
	}

	for _, send := range []func() *resttest.Response{
		func() *resttest.Response { return p.refresh(token).WantOAuthError(409, "temporarily_unavailable") },
		func() *resttest.Response { return p.Post(consentPath, loginRequest("bob")) },
	} {
		p.AfterRecord(audit.TypeIntent, func() { move(log, log+".gone") })
		resp := send().WantError(409, wire.OutcomeUnknown, "").WantMessage("withheld")
		resp.WantEqual("the audited Outcome", resp.Record().Outcome, audit.OutcomeWithheld)
		p.clientCredentials(nil).WantOAuthError(503, "temporarily_unavailable").WantValue("code", "audit_unavailable")
		move(log+".gone", log)
		poll.Eventually(t, "the audit log recovers", func() bool { return p.Server.KMS.Core.Audit.Err() == nil })
	}

	p.refresh(token).WantOK().WantAuditField("shared_turns", "1")
}

// A change between the audit record and the response withholds the tokens.
func TestTokensAreWithheldAfterAccessLoss(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.DoAfterRecord(audit.TypeOutcome, "POST", "jwt/revoke/acme", fields{"sub": "bob"})
	p.Post(consentPath, loginRequest("bob")).WantError(409, wire.OutcomeUnknown, "").WantMessage("withheld")
	p.DoAfterRecord(audit.TypeRequest, "POST", clientsPath+"web", resttest.ConfidentialClient())
	p.clientCredentials(nil).WantOAuthError(503, "temporarily_unavailable")
	p.DoAfterRecord(audit.TypeRequest, "POST", "sys/policies/acl/web", fields{"policy": "# nothing"})
	p.clientCredentials(nil).WantOAuthError(400, "unauthorized_client")

	for _, c := range []struct {
		sub, path string
		body      fields
	}{
		{"ann", "jwt/revoke/acme", fields{"sub": "ann", "client_id": "shop"}},
		{"cy", clientsPath + "shop", resttest.PublicClient()},
		{"di", "jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(fields{"ttl": 60})},
		{"ed", "identity/applications/shop/block", fields{"reason": "a test"}},
	} {
		_, token := p.login(loginRequest(c.sub))
		p.DoAfterRecord(audit.TypeOutcome, "POST", c.path, c.body)
		resp := p.refresh(token).WantOAuthError(409, "temporarily_unavailable")
		resp.WantEqual("the audited Outcome", resp.Record().Outcome, audit.OutcomeWithheld)
	}
}
