package auditquery_test

import (
	"cmp"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/transit"
)

func hash(n *kmstest.Node, key, operation, claim, value string) (wire.AuditHashes, error) {
	return n.AuditQuery.Hash(n.T.Context(), n.RootCall("sys/audit-hash"),
		wire.AuditHashRequest{Key: key, Operation: operation, Claim: claim, Input: wire.BytesOf([]byte(value))})
}

func TestHashesFindTheRecordsOfEachOperation(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	web, box := n.Key("web", "ecdsa-p256"), n.Key("box", "aes256-gcm96")
	const message = "a private message\n"
	text := func(results []transit.Result, err error) string { n.Succeeds(err); return results[0].Text }
	in := kmstest.Field(message)
	items := []transit.Item{{Input: in}}
	signature := text(n.Transit.Sign(n.RootCall("x"), web, transit.SignOptions{}, items, false))
	jws := text(n.Transit.Sign(n.RootCall("x"), web, transit.SignOptions{Marshaling: "jws"}, items, true))
	text(n.Transit.Verify(n.RootCall("x"), web, transit.SignOptions{}, []transit.Item{{Input: in, Signature: signature}}, false))
	mac := text(n.Transit.HMAC(n.RootCall("x"), web, "", items, false))
	sealed := text(n.Transit.Encrypt(n.RootCall("x"), box, items, false))
	text(n.Transit.Decrypt(n.RootCall("x"), box, []transit.Item{{Ciphertext: sealed}}, false))
	rewrapped := text(n.Transit.Rewrap(n.RootCall("x"), box, []transit.Item{{Ciphertext: sealed}}, false))
	n.Issuer("acme", "", `{}`)
	token := n.MustIssue("acme", "zoë<1>")
	for i, tc := range [][4]string{
		{"web", "transit/sign", "", message}, {"web", "transit/sign", "", "\ufeff\"" + signature + "\"\r\n"}, {"web", "transit/sign", "", jws},
		{"web", "transit/verify", "", message}, {"web", "transit/verify", "", signature}, {"web", "transit/hmac", "", message}, {"web", "transit/hmac", "", mac},
		{"box", "transit/encrypt", "", message}, {"box", "transit/encrypt", "", sealed}, {"box", "transit/decrypt", "", message}, {"box", "transit/decrypt", "", sealed},
		{"box", "transit/rewrap", "", rewrapped}, {"box", "", "", message},
		{"acme", "jwt/sign", "", "Bearer " + token + "\n"}, {"acme", "", "sub", "zoë<1>\r\n"},
	} {
		out, err := hash(n, tc[0], tc[1], tc[2], tc[3])
		n.Succeeds(err)
		if len(find(n, "operation="+cmp.Or(tc[1], "*")+"&hash="+strings.Join(out.Hashes, ",")).Records) == 0 {
			t.Errorf("case %d, %v: no record", i, tc[:3])
		}
	}
	if log := string(n.AuditLog()); strings.Contains(log, "private message") || !strings.Contains(log, `"for_claim":"sub"`) {
		t.Errorf("the log must have the question without the value:\n%s", log)
	}
}

func TestClaimIsFoundInEveryUsualSpelling(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{"claims":{"allowed":["team"]}}`)
	spellings := []string{`R&D/zoë𝄞`, `R\u0026D/zoë𝄞`, `R&D/zo\u00eb\ud834\udd1e`, `R&D\/zo\u00eb\ud834\udd1e`, `R\u0026D/zo\u00EB\uD834\uDD1E`}
	for _, spelling := range append(spellings, "other") {
		req := kmstest.Subject("user:1")
		req.Claims = []byte(`{"team":"` + spelling + `"}`)
		_, err := n.Issue("acme", req)
		n.Succeeds(err)
	}
	out, err := hash(n, "acme", "", "team", spellings[0])
	n.Succeeds(err)
	if got := len(find(n, "hash="+strings.Join(out.Hashes, ",")).Records); got != len(spellings) {
		t.Errorf("found %d of %d tokens", got, len(spellings))
	}
}

func TestClaimsWithoutHashesWarn(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	n.Profile("acme", "open", `{"audit_claims":["sub"]}`)
	for claim, want := range map[string]string{"sub": `"open"`, "jti": "search by", "client_id": "search by", "aud": ""} {
		c := n.RootCall("sys/audit-hash")
		_, err := n.AuditQuery.Hash(t.Context(), c, wire.AuditHashRequest{Key: "acme", Claim: claim, Input: wire.BytesOf([]byte("x"))})
		if err != nil {
			t.Fatalf("%s: %v", claim, err)
		}

		got := strings.Join(c.Warned(errs.Normal), "\n")
		if !strings.Contains(got, want) {
			t.Errorf("%s: got the warnings %q, want %q", claim, got, want)
		}
		if want == "" && got != "" {
			t.Errorf("%s: got the warnings %q, want none", claim, got)
		}
	}
}

func TestHashRefusals(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	_, err := n.AuditQuery.Hash(t.Context(), n.RootCall("sys/audit-hash"), wire.AuditHashRequest{Key: "web"})
	wantError(t, err, errs.BadRequest, "input")
	_, err = hash(n, "", "", "", "x")
	wantError(t, err, errs.BadRequest, "key must")
	_, err = hash(n, "web", "sign", "", "x")
	wantError(t, err, errs.BadRequest, "transit/sign")
	_, err = hash(n, "web", "", "sub", "x")
	wantError(t, err, errs.IssuerNotFound, "")
	_, err = hash(n, "web", "", "sub", strings.Repeat("x", 64<<10+1))
	wantError(t, err, errs.BadRequest, "at most")
	for range 200 {
		if _, err = hash(n, "web", "", "", "x"); err != nil {
			break
		}
	}
	wantError(t, err, errs.RateLimited, "")
}
