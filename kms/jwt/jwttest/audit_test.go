package jwttest

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/jwt"
)

// tokenHash returns the hash that identifies a token in audit records.
func tokenHash(n *kmstest.Node, issuer string, token []byte) string {
	return n.Core.Hash(gate.HashToken, n.Core.Replica.View().Issuer(issuer).UUID, token)
}

func TestJWTAuditRecord(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{"audit_claims":["sub","role"],"claims":{"forced":{"tenant":"t-1"}}}`)
	c := n.RootCall("jwt/sign/acme/access")
	req := kmstest.Subject("user:1")
	req.Claims = []byte(`{"role":["clerk", "x"],"note":"private-note"}`)
	got, err := n.JWT.Sign(c, "acme", "access", []jwt.SignRequest{req}, map[string]string{"ip": "203.0.113.7"}, false)
	if err != nil {
		t.Fatal(err)
	}
	recs := n.RecordsOf(c)
	if len(recs) != 1 {
		t.Fatalf("%d records", len(recs))
	}
	r := recs[0]
	if r.Operation != "jwt/sign" || r.Issuer != "acme" || r.Profile != "access" || r.JTI != got[0].JTI || r.KID != got[0].KID || r.KeyVersion != 1 || r.Alg != "ES256" ||
		r.Outcome != audit.OutcomeOK || r.Output != tokenHash(n, "acme", got[0].Token) || r.Fields["context.ip"] != "203.0.113.7" || r.Key != "" {
		t.Errorf("record %+v", r)
	}
	issuer := n.Core.Replica.View().Issuer("acme").UUID
	want := []audit.Claim{
		{Name: "sub", Value: "user:1"}, {Name: "role", Value: `["clerk", "x"]`}, {Name: "aud", Value: claimHash(n, issuer, "aud", []byte(`"api://orders"`))},
		{Name: "tenant", Value: claimHash(n, issuer, "tenant", []byte(`"t-1"`))}, {Name: "note", Value: claimHash(n, issuer, "note", []byte(`"private-note"`))},
	}
	if !slices.Equal(r.Claims, want) {
		t.Errorf("claims %v\nwant   %v", r.Claims, want)
	}

	c = n.RootCall("jwt/verify/acme")
	if v, err := n.JWT.Verify(c, "acme", jwt.VerifyOptions{Audience: "x"}, []string{string(got[0].Token)}, false); err != nil || v[0].Active {
		t.Fatal(v, err)
	}
	r = n.RecordsOf(c)[0]
	if r.Operation != "jwt/verify" || r.Issuer != "acme" || r.JTI != got[0].JTI || r.KID != got[0].KID || r.Outcome != audit.OutcomeOK ||
		r.Fields["reason"] != "wrong_audience" || r.Input != tokenHash(n, "acme", got[0].Token) {
		t.Errorf("record %+v", r)
	}

	c = n.RootCall("jwt/sign/acme/access")
	req.Claims = []byte(`{"exp":"secret-value"}`)
	if _, err := n.JWT.Sign(c, "acme", "access", []jwt.SignRequest{req}, nil, false); err == nil || strings.Contains(err.Error(), "secret-value") {
		t.Fatal(err)
	}
	if r = n.RecordsOf(c)[0]; r.Outcome != audit.OutcomeRefused || r.Code != "claim_not_allowed" || r.Fields["claim"] != "exp" || r.JTI != "" || r.Output != "" {
		t.Errorf("record %+v", r)
	}
	log := n.AuditLog()
	log = log[bytes.Index(log, []byte(`"operation":"jwt/sign"`)):] // the profile's own record lists its audiences
	for _, hidden := range []string{"private-note", "secret-value", "api://orders", string(got[0].Token), strings.Split(string(got[0].Token), ".")[1]} {
		if bytes.Contains(log, []byte(hidden)) {
			t.Errorf("%s is in the log", hidden)
		}
	}
}

// The jti and kid of a forged token are attacker-controlled, so they are not audited.
func TestForgedJWTAuditRecord(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	header := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"ES256","kid":"chosen-kid","typ":"at+jwt"}`))
	body := base64.RawURLEncoding.EncodeToString([]byte(`{"jti":"chosen-jti","exp":9}`))
	c := n.RootCall("jwt/verify/acme")
	if v, err := n.JWT.Verify(c, "acme", jwt.VerifyOptions{}, []string{header + "." + body + ".AAAA"}, false); err != nil || v[0].Reason != "unknown_key" {
		t.Fatal(v, err)
	}
	if r := n.RecordsOf(c)[0]; r.KID != "" || r.JTI != "" || r.Fields["reason"] != "unknown_key" {
		t.Errorf("record %+v", r)
	}
}

// Each item of a batch gets its own error, and all items are audited without truncation.
func TestABatchOfTokens(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{"audit_claims":["sub","odd"],"max_token_bytes":20000}`)
	var reqs []jwt.SignRequest
	for i := range 300 {
		req := kmstest.Subject(fmt.Sprint("user:", i))
		switch i % 5 {
		case 1:
			req.Claims = []byte(`{"exp":1}`)
		case 2:
			half := time.Millisecond
			req.TTL = &half
		case 3: // this item inflates the audit record, where each control character takes six bytes
			req.Claims = []byte(`{"odd":"` + strings.Repeat(`\u0001`, 1000) + `"}`)
		}
		reqs = append(reqs, req)
	}
	c := n.RootCall("jwt/sign/acme/access")
	out, err := n.JWT.Sign(c, "acme", "access", reqs, nil, true)
	if err != nil {
		t.Fatal(err)
	}
	recs := n.RecordsOf(c)
	if r := recs[0]; r.Items != 300 || r.Issuer != "acme" || r.KID == "" || r.JTI != "" || len(r.Claims) != 0 {
		t.Errorf("record %+v", r)
	}
	var tokens []string
	next := 0
	for i, r := range recs[1:] {
		if r.Type != audit.TypeChunk || r.Chunk != i+1 || r.Issuer != "acme" || r.Profile != "access" {
			t.Errorf("chunk %d: %+v", i+1, r)
		}
		for _, h := range r.Hashes {
			o := out[next]
			wantCode := map[int]string{1: "claim_not_allowed", 2: "bad_request"}[next%5]
			if h.Index != next || h.JTI != o.JTI || h.Code != wantCode || (o.Err == nil) != (wantCode == "") {
				t.Fatalf("item %d: %+v, %v", next, h, o.Err)
			}
			if o.Err == nil {
				if h.Output != tokenHash(n, "acme", o.Token) || h.Claims[0] != (audit.Claim{Name: "sub", Value: fmt.Sprint("user:", next)}) {
					t.Errorf("item %d: %+v", next, h)
				}
				tokens = append(tokens, string(o.Token))
			}
			next++
		}
	}
	if next != 300 {
		t.Errorf("%d of 300 items are recorded", next)
	}
	tokens[0], tokens[1] = "", tokens[1]+"A"
	c = n.RootCall("jwt/verify/acme")
	verdicts, err := n.JWT.Verify(c, "acme", jwt.VerifyOptions{}, tokens, true)
	if err != nil {
		t.Fatal(err)
	}
	for i, v := range verdicts {
		if v.Active != (i > 1) || (v.Err != nil) != (i == 0) {
			t.Errorf("%d: %+v", i, v)
		}
	}
	recs = n.RecordsOf(c)
	if r := recs[0]; r.Items != len(tokens) || r.Fields["not_active"] != "1" {
		t.Errorf("record %+v", r)
	}
	if h := recs[1].Hashes; h[0].Code != "bad_request" || h[1].Code != "malformed" && h[1].Code != "bad_signature" || h[2].JTI == "" || h[2].Input != tokenHash(n, "acme", []byte(tokens[2])) {
		t.Errorf("items %+v", h[:3])
	}
}
