package upgrade_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// checkTree checks that the release's audit log is adopted, or that its tree goes on and its proofs hold.
func (m *releaseManifest) checkTree(t *testing.T, n *apitest.Node) {
	t.Helper()
	sys := n.Client(n.Root()).Sys()
	v, err := sys.VerifyAudit(t.Context(), nil)
	apitest.NoError(t, err)
	l := v.Logs[len(v.Logs)-1]
	if !l.Done || len(l.Problems) > 0 || l.Compared == nil || l.Compared.From != l.FirstSeq || l.Compared.To <= uint64(m.Records) {
		t.Fatalf("the verdict on %d records of the release is %+v", m.Records, l)
	}
	p := m.Proofs
	if p == nil {
		if len(v.Logs) != 1 || len(l.Findings) > 0 || l.FirstSeq != 1 || l.Adopted < uint64(m.Records) {
			t.Errorf("the %d records of the release were not adopted: %+v", m.Records, v.Logs)
		}
		return
	}
	var findings []wire.AuditFinding
	for _, l := range v.Logs {
		findings = append(findings, l.Findings...)
	}
	if l.ID != p.Tree || len(findings) != p.Findings || slices.ContainsFunc(findings, func(f wire.AuditFinding) bool { return f.Acknowledged == nil }) {
		t.Fatalf("the tree %s with %d acknowledged findings does not go on: %+v", p.Tree, p.Findings, v.Logs)
	}
	if repaired := slices.DeleteFunc(findings, func(f wire.AuditFinding) bool { return f.Repaired == nil }); len(repaired) != p.Repaired {
		t.Errorf("want %d repaired findings: %+v", p.Repaired, repaired)
	}
	c, err := sys.AuditConsistency(t.Context(), wire.AuditConsistencyRequest{Tree: l.ID, From: p.Head.Size, To: l.Size})
	var proof tlog.TreeProof
	for _, h := range c.Proof {
		proof = append(proof, tlog.Hash(h))
	}
	apitest.NoError(t, err, tlog.CheckTree(proof, l.Size, tlog.Hash(l.Root), p.Head.Size, tlog.Hash(p.Head.Root)))
	trust, err := auditproof.ParseTrust([]byte(p.Trust))
	apitest.NoError(t, err)
	fresh, err := sys.AuditReceipt(t.Context(), l.NodeID, l.FirstSeq)
	apitest.NoError(t, err)
	for _, receipt := range []string{p.Receipt, fresh.Receipt} {
		_, err := trust.OpenReceipt([]byte(receipt))
		apitest.NoError(t, err)
	}
}

// issuance checks that the JWTs, issuers and applications created by an earlier release behave the
// same in this build.
func (m *releaseManifest) issuance(t *testing.T, n *apitest.Node) {
	t.Helper()
	if (len(m.Issuers) > 0) != (m.Version >= "0.3.0") {
		t.Fatalf("the manifest of %s has %d issuers", m.Version, len(m.Issuers))
	}
	for _, token := range m.Issued {
		want := token.Reason
		if left := time.Until(token.Expires); left < time.Minute && want != "key_compromised" {
			if left.Abs() < time.Minute {
				continue // the token is too close to its expiry to predict the result
			}
			want = "expired"
		}
		r := n.Must("jwt/verify/"+token.Issuer, object{"token": token.Token, "audience": token.Audience})
		if r.At("data", "active") != (want == "") || r.Text("data", "reason") != want {
			t.Errorf("the token of %s by %s: want %q, got %s", token.Subject, token.Issuer, want, r)
		}
		if want == "" && (r.Text("data", "claims", "jti") != token.JTI || r.Text("data", "claims", "tenant") != "t1" || r.Text("data", "header", "kid") != token.KID) {
			t.Errorf("the token of %s by %s says something else: %s", token.Subject, token.Issuer, r)
		}
	}
	for _, issuer := range m.Issuers {
		signed := n.Must("jwt/sign/"+issuer+"/access", object{"sub": "new", "aud": "api://fixture"}).Text("data", "token")
		if r := n.Must("jwt/verify/"+issuer, object{"token": signed}); r.At("data", "active") != true || r.Text("data", "claims", "tenant") != "t1" {
			t.Errorf("%s signs: %s", issuer, r)
		}
		jwks := string(apitest.WantStatus(t, n.Get("/issuers/"+issuer+"/jwks.json", ""), 200).Body)
		for _, token := range m.Issued {
			if token.Issuer == issuer && strings.Contains(jwks, `"`+token.KID+`"`) != (token.Reason != "key_compromised") {
				t.Errorf("kid %s of %s, whose token is refused as %q: %s", token.KID, issuer, token.Reason, jwks)
			}
		}
	}
	for _, login := range m.Logins {
		r := n.Post("auth/approle/login", "", object{"role_id": login.RoleID, "secret_id": login.SecretID})
		if r.Code() != login.Code {
			t.Errorf("login of %s: want %q, got %s", login.Application, login.Code, r)
			continue
		}
		if login.Code == "" {
			token := r.Text("auth", "client_token")
			n.TrackSecret("a token of "+login.Application, token)
			apitest.WantStatus(t, n.Post("transit/sign/ed25519", token, object{"input": "aGk="}), 200)
		}
	}
}

// newGrant adds a client to the release's issuer, or to a new one if it has none, and returns a
// refresh token.
func (m *releaseManifest) newGrant(t *testing.T, n *apitest.Node) string {
	t.Helper()
	if len(m.Issuers) == 0 {
		fixture.NewIssuer(t, n, "acme", nil)
		n.Must("jwt/issuers/acme/profiles/access", object{})
	}
	return apitest.WantStatus(t, fixture.SampleGrant(n, "acme", "access", "portal"), 200).Text("data", "refresh_token")
}

// checkRefreshes presents the release's refresh tokens. They expire after 30 days, so a second copy
// of the data runs on a clock that shows the day after it was made.
func (m *releaseManifest) checkRefreshes(t *testing.T, archive string) {
	t.Helper()
	if len(m.Refreshes) == 0 {
		return // the release is below feature level 5
	}
	dir := filepath.Join(t.TempDir(), "release")
	unpack(t, archive, dir)
	n := m.adopt(t, dir, m.Made.Add(24*time.Hour))
	n.Unseal()
	for _, old := range m.Refreshes {
		r := fixture.PostForm(n, "/issuers/"+old.Issuer+"/token", "", fixture.SampleRefresh(old.Client, old.Token), fixture.BasicAuth(old.Client, old.Secret)...)
		if old.Ended {
			apitest.WantError(t, r, 400, "invalid_grant")
			continue
		}
		got := n.Must("jwt/verify/"+old.Issuer, object{"token": apitest.WantStatus(t, r, 200).Text("access_token")})
		for claim, want := range map[string]string{"sub": old.Subject, "client_id": old.Client, "scope": "read", "acr": "mfa", "role": "clerk", "tenant": "t1"} {
			if got.Text("data", "claims", claim) != want {
				t.Errorf("the %s of %s is not %s: %s", claim, old.Subject, want, got)
			}
		}
		if g := n.Must("jwt/grants/"+old.Issuer, object{"sub": old.Subject}); !strings.Contains(string(g.Body), `"refresh_tokens":1`) {
			t.Errorf("the grants of %s: %s", old.Subject, g)
		}
	}
}

// checkApprovals uses the release's requests for approval. They expire, so it sets the clock back.
func (m *releaseManifest) checkApprovals(t *testing.T, archive string) {
	t.Helper()
	a := m.Approvals
	if a == nil {
		return
	}
	dir := filepath.Join(t.TempDir(), "release")
	unpack(t, archive, dir)
	n := m.adopt(t, dir, m.Made.Add(time.Hour))
	n.Unseal()
	const key = "transit/keys/approved"
	if r := n.Get(key+"/approval-rule", n.Root()); r.Status != 200 || r.At("data", "login_changed") == true {
		t.Errorf("the rule no longer matches its auth method: %s", r)
	}
	if r := n.Get(key+"/approvals/"+a.Approved, n.Root()); apitest.Number(t, r, "data", "signatures_used") != 1 {
		t.Errorf("want one used signature: %s", r)
	}
	sign := func(input string) apitest.Reply {
		return n.Post("transit/sign/approved", a.Job, object{"input": fixture.Base64(input)})
	}
	apitest.WantStatus(t, sign("second"), 200)
	apitest.WantStatus(t, sign("first"), 200)
	apitest.WantError(t, sign("listed"), 403, "approval_required")
	apitest.WantStatus(t, n.Post(key+"/approvals/"+a.Pending+"/approve", a.Approver, nil), 200)
	apitest.WantStatus(t, sign("listed"), 200)

	if a.Adoption == "" {
		return
	}
	r := apitest.WantStatus(t, n.Get("transit/keys/hsm-approved/approvals/"+a.Adoption, n.Root()), 200)
	if r.Text("data", "state") != "applied" {
		t.Errorf("the approval of the adoption isn't applied: %s", r)
	}
	if r.Text("data", "next_kid") == "" {
		t.Errorf("the approval of the adoption lost its kid: %s", r)
	}
}

// checkLevel12Settings checks what a replayed read can't show: that an omitted CA stays omitted, and that a JSON policy
// with a leading comment still grants access.
func (m *releaseManifest) checkLevel12Settings(t *testing.T, n *apitest.Node) {
	t.Helper()
	const config = "auth/pairs/config"
	if !slices.ContainsFunc(m.Answers, func(a recordedExchange) bool { return a.Path == config }) {
		return // the release is older than 0.7.0
	}

	pairs := n.Get(config, n.Root()).At("data", "jwks_pairs").([]any)
	if _, hasCA := pairs[0].(object)["jwks_ca_pem"]; hasCA {
		t.Errorf("the first JWKS pair gained a CA field: %v", pairs)
	}

	apitest.WantStatus(t, n.Get("transit/keys/moved", n.NewToken("commented")), 200)
}

// checkPublicJWKS checks that a key's JWKS is still public, and that its destroyed version is still compromised.
func (m *releaseManifest) checkPublicJWKS(t *testing.T, n *apitest.Node) {
	t.Helper()
	const path = "transit/keys/published"
	if !slices.ContainsFunc(m.Answers, func(a recordedExchange) bool { return a.Path == path }) {
		return // the release has no public JWKS
	}

	key := n.Get(path, n.Root())
	if state := key.At("data", "version_info", "1", "state"); state != wire.StateDestroyed {
		t.Errorf("version 1 is %v, want destroyed", state)
	}
	if key.At("data", "version_info", "1", "compromised") != true {
		t.Errorf("version 1 is no longer marked as compromised: %s", key)
	}

	jwks := n.Get(path+"/jwks.json", "")
	apitest.WantStatus(t, jwks, 200)
	keys, _ := jwks.At("keys").([]any)
	if len(keys) != 1 {
		t.Fatalf("the JWKS has %d keys, want 1: %s", len(keys), jwks)
	}
	if got, want := keys[0].(object)["kid"], key.Text("data", "keys", "2", "kid"); got != want {
		t.Errorf("the JWKS has the kid %v, want %s of version 2", got, want)
	}
}
