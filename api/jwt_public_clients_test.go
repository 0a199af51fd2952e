package api_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

func TestPublicClientDecryptsOnlyWithItsOwnKeys(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.enableEncryption("access", "own")
	p.enableEncryption("stock", "other")
	others := p.Post("jwt/sign/acme/stock", fields{"sub": "ann"}).WantOK().Value("data.token")
	p.revoke(others).WantOAuthError(400, "unsupported_token_type").WantAuditField("encrypted_key", "")

	own, _ := p.login(loginRequest("ann"))
	p.revoke(own).WantOK().WantAuditField("encrypted_key", "own")
	p.Post("jwt/decrypt/acme", fields{"token": own}).WantOK().WantValue("data.reason", "revoked")
}

// Anybody can send a JWE with the right kid. It is decrypted with a durable record, or not at all.
func TestPublicClientDecryptsOnlyWithARecord(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.enableEncryption("access", "own")
	token, _ := p.login(loginRequest("ann"))
	damaged := token[:strings.LastIndex(token, ".")+1] + strings.Repeat("A", 22)

	for range 2000 { // more than a source's burst of bytes, however slowly they are sent
		resp := p.revoke(damaged)
		if resp.Code == 429 {
			resp.WantOAuthError(429, "temporarily_unavailable").WantAuditField("encrypted_key", "")
			return
		}
		resp.WantOK().WantAuditField("encrypted_key", "own").WantThrottled(false)
	}

	t.Error("decryptions without a credential have no limit")
}

func TestUsedCodeRevokesNothingWithoutACredential(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	code := p.code("ann")
	tokens := p.postForm("token", exchangeForm(code)).WantOK()
	p.revoke(code).WantOK().WantNoWrite().WantAuditField("reason", "used_code")
	p.verify(tokens.Value("access_token")).WantValue("data.active", "true")
	next := p.refresh(tokens.Value("refresh_token")).WantOK().Value("refresh_token")

	p.Post("jwt/revoke/acme", fields{"token": code}).WantOK()
	p.refresh(next).WantOAuthError(400, "invalid_grant").WantAuditField("reason", "ended")

	unused := p.code("bob")
	p.revoke(unused).WantOK()
	p.postForm("token", exchangeForm(unused)).WantOAuthError(400, "invalid_grant").WantAuditField("reason", "ended")
}

func TestNoOtherRefusalHidesAReuse(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	var old, newest [3]string
	for n, sub := range []string{"ann", "bob", "cy"} {
		_, old[n] = p.login(loginRequest(sub))
		newest[n] = p.refresh(p.refresh(old[n]).WantOK().Value("refresh_token")).WantOK().Value("refresh_token")
	}

	reuse := func(n int, more fields) {
		t.Helper()
		p.postForm("token", refreshForm(old[n]).With(more)).
			WantOAuthError(400, "invalid_grant").
			WantAuditField("reason", "reuse")
		p.refresh(newest[n]).WantOAuthError(400, "invalid_grant").WantAuditField("reason", "ended")
	}

	_, token := p.login(loginRequest("di"))
	p.Post("sys/quotas/rate-limit/q", fields{
		"path":     "jwt/token/acme",
		"per":      "application",
		"rate":     1,
		"interval": "24h",
	}).
		WantOK()
	reuse(0, fields{"resource": "api://none"})
	reuse(1, fields{"scope": "none"})
	token = p.refresh(token).WantOK().Value("refresh_token")
	p.refresh(token).WantOAuthError(429, "temporarily_unavailable")
	reuse(2, nil)
}

func TestLimitPerTokenIsEachUsersShareOfAPublicClient(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	_, laptop := p.login(loginRequest("ann"))
	_, phone := p.login(loginRequest("ann"))
	_, bob := p.login(loginRequest("bob"))
	_, cy := p.login(loginRequest("cy"))
	p.Post("sys/quotas/rate-limit/all", fields{
		"path":     "jwt/token/acme",
		"per":      "application",
		"rate":     2,
		"interval": "24h",
	}).
		WantOK()
	p.Post("sys/quotas/rate-limit/each", fields{
		"path":     "jwt/token/acme",
		"per":      "token",
		"rate":     1,
		"interval": "24h",
	}).
		WantOK()
	p.refresh(laptop).WantOK()
	p.refresh(laptop).WantOAuthError(429, "temporarily_unavailable").WantValueContains("error_description", "each")
	p.refresh(phone).WantOAuthError(429, "temporarily_unavailable")
	p.refresh(bob).WantOK()
	p.refresh(cy).WantOAuthError(429, "temporarily_unavailable").WantValueContains("error_description", "all")
}

// A caller who may only list or replace grants cannot have a guess at a token's subject hashed.
func TestSubjectOfAGrantRequestHasItsOwnHash(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	seen := map[string]string{}
	for _, resp := range []*resttest.Response{
		p.Post(consentPath, codeLoginRequest("ann")).WantOK(),
		p.grants("ann"),
		p.Post("jwt/grant/acme", loginRequest("ann")).WantOK(),
	} {
		r := resp.Record()
		if len(r.Claims) != 1 {
			t.Fatalf("%s has the claims %+v, want one", r.Operation, r.Claims)
		}
		if !strings.HasPrefix(r.Claims[0].Value, audit.HashPrefix) {
			t.Errorf("%s records the subject as %q, want a hash", r.Operation, r.Claims[0].Value)
		}
		if seen[r.Claims[0].Value] != "" {
			t.Errorf("%s has the same hash as %s", r.Operation, seen[r.Claims[0].Value])
		}
		seen[r.Claims[0].Value] = r.Operation
	}
}

func TestCustomSecretOfAClientWarns(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	custom := fields{"secret_id": "aaaaaaaaaaaaaaaa"}
	p.Post("auth/approle/role/web/custom-secret-id", custom).WantOK().WantWarning("OAuth client")
	p.Post("auth/approle/role/web/secret-id", "{}").WantOK().WantNoWarnings()
	p.Post("auth/approle/role/job", fields{"application": "web"}).WantOK()
	p.Post("auth/approle/role/job/custom-secret-id", custom).WantOK().WantNoWarnings()
}

// A change between a request's checks and its commit.
func TestGrantIsDecidedOnTheClientAtTheCommit(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	code := p.code("ann")
	p.DoAfterRecord(audit.TypeIntent, "PUT", clientsPath+"shop", resttest.PublicClient().With(fields{
		"grant_types": []string{"authorization_code"},
	}))
	p.postForm("token", exchangeForm(code)).WantOK().WantValue("refresh_token", "")

	stockOnly := resttest.PublicClient().With(fields{"profiles": []string{"stock"}})
	p.DoAfterRecord(audit.TypeIntent, "PUT", clientsPath+"shop", stockOnly)
	p.Post(consentPath, loginRequest("bob")).WantError(400, wire.BadRequest, "").WantMessage("not among the profiles")
	p.grants("bob").WantValue("data.grants", "[]")

	p.Post(clientsPath+"shop", resttest.PublicClient()).WantOK()
	p.DoAfterRecord(audit.TypeIntent, "PUT", clientsPath+"shop", stockOnly)
	p.Post("jwt/grant/acme", loginRequest("ann").With(fields{"scope": "orders:read"})).
		WantError(400, wire.ClaimNotAllowed, "").
		WantMessage("scope")
	p.grants("ann").WantValue("data.grants.0.scope", "orders:read orders:write")
}

// The client's application fills the templates of a user's token, also where it is not the caller.
func TestUserTokensAreWithheldAfterTheApplicationChanges(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	tenant := func(name string) fields { return fields{"metadata": fields{"tenant": name}} }
	p.DoAfterRecord(audit.TypeIntent, "POST", "identity/applications/shop", tenant("blue"))
	p.Post(consentPath, loginRequest("ann")).WantError(409, wire.OutcomeUnknown, "").WantMessage("withheld")
	p.DoAfterRecord(audit.TypeOutcome, "POST", "identity/applications/shop", tenant("red"))
	p.Post(consentPath, loginRequest("bob")).WantError(409, wire.OutcomeUnknown, "").WantMessage("withheld")
	p.DoAfterRecord(audit.TypeOutcome, "POST", "identity/applications/shop/block", fields{"reason": "a test"})
	p.Post(consentPath, loginRequest("cy")).WantError(409, wire.OutcomeUnknown, "").WantMessage("withheld")
}
