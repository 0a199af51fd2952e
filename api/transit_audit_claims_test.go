package api_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

// unsignedJWT returns the input of a sign request for a JWT with this payload.
func unsignedJWT(payload string) string {
	return base64.StdEncoding.EncodeToString([]byte("e30." + base64.RawURLEncoding.EncodeToString([]byte(payload))))
}

func TestSignRecordsTheNamedClaims(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/keys/k", `{"type":"ecdsa-p256"}`).WantStatus(200)
	records := make(chan audit.Record, 1)
	root.Server.KMS.Core.Audit.Observe(func(r *audit.Record) {
		if r.Operation == "transit/sign" {
			records <- *r
		}
	})

	input := unsignedJWT(fmt.Sprintf(`{"sub":"w\u0065b","jti":"j-1","aud":["a"],"email":"x@example.com","long":%q,`+
		`"fake":"%s00","token":"sgt.%s"}`,
		strings.Repeat("x", 2049), audit.HashPrefix, strings.Repeat("a", 43)))

	signature := root.Post("transit/sign/k",
		fmt.Sprintf(`{"input":%q,"audit_claims":"sub, jti, aud, sub, absent, token"}`, input)).
		WantStatus(200).
		Data()["signature"]
	want := []audit.Claim{
		{Name: "sub", Value: "web"},
		{Name: "aud", Value: `["a"]`},
		{Name: "token", Value: "[redacted]"},
	}
	r := <-records
	resttest.WantEqual(t, "the audited jti", r.JTI, "j-1")
	resttest.WantEqual(t, "the audited claims", r.Claims, want)
	if r.Input == "" {
		t.Error("the record has no hash of the input")
	}

	root.Post("transit/verify/k", fmt.Sprintf(`{"input":%q,"signature":%q}`, input, signature)).
		WantStatus(200).
		WantValue("data.valid", "true")

	root.Post("transit/sign/k", fmt.Sprintf(`{"input":%q,"audit_claims":["long","fake"]}`, input)).WantStatus(200)

	for i, r := 0, <-records; i < 2; i++ {
		value := r.Claims[i].Value
		if !strings.HasPrefix(value, audit.HashPrefix) {
			t.Errorf("%s is recorded as %.40q, want a hash", r.Claims[i].Name, value)
		}
		resttest.WantEqual(t, "the length of the hash of "+r.Claims[i].Name, len(value), len(r.Input))
	}

	// This is the claim of a Pod's token with the longest names that Kubernetes allows.
	object := fmt.Sprintf(`{"name":%q,"uid":%q}`, strings.Repeat("n", 253), strings.Repeat("0", 36))
	pod := fmt.Sprintf(`{"namespace":%q,"node":%[2]s,"pod":%[2]s,"serviceaccount":%[2]s,"warnafter":1798354816}`,
		strings.Repeat("n", 63), object)
	root.Post("transit/sign/k",
		fmt.Sprintf(`{"input":%q,"audit_claims":["kubernetes.io"]}`, unsignedJWT(`{"kubernetes.io":`+pod+`}`))).
		WantStatus(200)
	if r := <-records; r.Claims[0].Value != pod {
		t.Errorf("a claim of %d bytes is recorded as %.40q", len(pod), r.Claims[0].Value)
	}

	root.Post("transit/sign/k", fmt.Sprintf(`{"input":%q}`, input)).WantStatus(200)
	r = <-records
	resttest.WantEqual(t, "the jti without audit_claims", r.JTI, "")
	resttest.WantEqual(t, "the claims without audit_claims", r.Claims, nil)
}

func TestSignRefusesClaimsThatItCannotRecord(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/keys/k", `{"type":"ecdsa-p256"}`).WantStatus(200)
	root.Post("transit/keys/derived", `{"type":"ed25519","derived":true}`).WantStatus(200)

	for _, input := range []string{
		"aGk=", base64.StdEncoding.EncodeToString([]byte("e30.e30.e30")), unsignedJWT(`null`), unsignedJWT(`["sub"]`),
		unsignedJWT(`{"sub":"a","sub":"b"}`),
		unsignedJWT(`{"sub":"a"} {}`), unsignedJWT(`{"sub":"` + strings.Repeat("x", 64<<10) + `"}`),
	} {
		root.Post("transit/sign/k", fmt.Sprintf(`{"input":%q,"audit_claims":["sub"]}`, input)).
			WantError(400, wire.BadRequest, "input").
			WantMessage("the input must be a JWT")
	}

	good := unsignedJWT(`{}`)
	root.Post("transit/sign/k", `{"audit_claims":["sub"]}`).
		WantError(400, wire.BadRequest, "input").
		WantMessage("missing input")
	root.Post("transit/sign/k", fmt.Sprintf(`{"batch_input":[{"input":%q}],"audit_claims":["sub"]}`, good)).
		WantError(400, wire.BadRequest, "audit_claims").
		WantMessage("cannot be used with")
	root.Post("transit/sign/k", fmt.Sprintf(`{"input":%q,"prehashed":true,"audit_claims":["sub"]}`, good)).
		WantError(400, wire.BadRequest, "audit_claims").
		WantMessage("cannot be used with")
	root.Post("transit/sign/derived", fmt.Sprintf(`{"input":%q,"context":"YQ==","audit_claims":["sub"]}`, good)).
		WantError(400, wire.BadRequest, "audit_claims").
		WantMessage("cannot be used with")
	root.Post("transit/sign/k", fmt.Sprintf(`{"input":%q,"audit_claims":"a,b,c,d,e,f,g,h,i"}`, good)).
		WantError(400, wire.BadRequest, "audit_claims").
		WantMessage("at most 8 names")
	root.Post("transit/sign/k", fmt.Sprintf(`{"input":%q,"audit_claims":%q}`, good, strings.Repeat("x", 129))).
		WantError(400, wire.BadRequest, "audit_claims").
		WantMessage("at most 8 names")
}
