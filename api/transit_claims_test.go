package api

import (
	"encoding/base64"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
)

// unsignedJWT returns the input of a sign request for a JWT with this payload.
func unsignedJWT(payload string) string {
	return base64.StdEncoding.EncodeToString([]byte("e30." + base64.RawURLEncoding.EncodeToString([]byte(payload))))
}

func TestSignRecordsTheNamedClaims(t *testing.T) {
	t.Parallel()
	c := cipherCalls{t, newServer(t)}
	c.post("keys/k", `{"type":"ecdsa-p256"}`)
	records := make(chan audit.Record, 1)
	c.s.KMS.Core.Audit.Observe(func(r *audit.Record) {
		if r.Operation == "transit/sign" {
			records <- *r
		}
	})
	input := unsignedJWT(fmt.Sprintf(`{"sub":"w\u0065b","jti":"j-1","aud":["a"],"email":"x@example.com","long":%q,"fake":"%s00","token":"sgt.%s"}`,
		strings.Repeat("x", 2049), audit.HashPrefix, strings.Repeat("a", 43)))

	signature := c.post("sign/k", `{"input":%q,"audit_claims":"sub, jti, aud, sub, absent, token"}`, input)["signature"]
	want := []audit.Claim{{Name: "sub", Value: "web"}, {Name: "aud", Value: `["a"]`}, {Name: "token", Value: "[redacted]"}}
	if r := <-records; r.JTI != "j-1" || !reflect.DeepEqual(r.Claims, want) || r.Input == "" {
		t.Errorf("jti %q, claims %v, input %q", r.JTI, r.Claims, r.Input)
	}
	if c.post("verify/k", `{"input":%q,"signature":%q}`, input, signature)["valid"] != true {
		t.Error("the signature is not that of the input")
	}

	c.post("sign/k", `{"input":%q,"audit_claims":["long","fake"]}`, input)
	for i, r := 0, <-records; i < 2; i++ {
		if value := r.Claims[i].Value; !strings.HasPrefix(value, audit.HashPrefix) || len(value) != len(r.Input) {
			t.Errorf("%s is recorded as %.40q", r.Claims[i].Name, value)
		}
	}

	// This is the claim of a Pod's token with the longest names that Kubernetes allows.
	object := fmt.Sprintf(`{"name":%q,"uid":%q}`, strings.Repeat("n", 253), strings.Repeat("0", 36))
	pod := fmt.Sprintf(`{"namespace":%q,"node":%[2]s,"pod":%[2]s,"serviceaccount":%[2]s,"warnafter":1798354816}`, strings.Repeat("n", 63), object)
	c.post("sign/k", `{"input":%q,"audit_claims":["kubernetes.io"]}`, unsignedJWT(`{"kubernetes.io":`+pod+`}`))
	if r := <-records; r.Claims[0].Value != pod {
		t.Errorf("a claim of %d bytes is recorded as %.40q", len(pod), r.Claims[0].Value)
	}

	c.post("sign/k", `{"input":%q}`, input)
	if r := <-records; r.JTI != "" || r.Claims != nil {
		t.Errorf("unasked, the record has jti %q and %v", r.JTI, r.Claims)
	}
}

func TestSignRefusesClaimsThatItCannotRecord(t *testing.T) {
	t.Parallel()
	c := cipherCalls{t, newServer(t)}
	c.post("keys/k", `{"type":"ecdsa-p256"}`)
	c.post("keys/derived", `{"type":"ed25519","derived":true}`)
	for _, input := range []string{
		"aGk=", base64.StdEncoding.EncodeToString([]byte("e30.e30.e30")), unsignedJWT(`null`), unsignedJWT(`["sub"]`), unsignedJWT(`{"sub":"a","sub":"b"}`),
		unsignedJWT(`{"sub":"a"} {}`), unsignedJWT(`{"sub":"` + strings.Repeat("x", 64<<10) + `"}`),
	} {
		c.says(400, "bad_request | the input must be a JWT", "sign/k", `{"input":%q,"audit_claims":["sub"]}`, input)
	}
	good := unsignedJWT(`{}`)
	c.says(400, "missing input", "sign/k", `{"audit_claims":["sub"]}`)
	c.says(400, "bad_request | cannot be used with", "sign/k", `{"batch_input":[{"input":%q}],"audit_claims":["sub"]}`, good)
	c.says(400, "bad_request | cannot be used with", "sign/k", `{"input":%q,"prehashed":true,"audit_claims":["sub"]}`, good)
	c.says(400, "bad_request | cannot be used with", "sign/derived", `{"input":%q,"context":"YQ==","audit_claims":["sub"]}`, good)
	c.says(400, "bad_request | at most 8 names", "sign/k", `{"input":%q,"audit_claims":"a,b,c,d,e,f,g,h,i"}`, good)
	c.says(400, "bad_request | at most 8 names", "sign/k", `{"input":%q,"audit_claims":%q}`, good, strings.Repeat("x", 129))
}

func TestVersionInfoHasTheTimeOfActivation(t *testing.T) {
	t.Parallel()
	c := cipherCalls{t, newServer(t)}
	c.post("keys/k", `{"type":"ecdsa-p256"}`)
	c.post("keys/k/rotate", `{}`)
	c.post("keys/k/state", `{"version":1,"state":"compromised"}`)
	c.post("keys/k/config", `{"rotation_lead_time":"1h"}`)
	c.post("keys/k/rotate", `{}`)
	c.post("keys/k/state", `{"version":3,"state":"destroyed"}`)
	c.post("keys/k/rotate", `{}`)
	key := ask(t, c.s, "GET", "transit/keys/k", "", 200)
	at := func(table, version, name string) any {
		return key[table].(map[string]any)[version].(map[string]any)[name]
	}
	for version, want := range map[string]any{"1": at("keys", "1", "creation_time"), "2": at("keys", "2", "creation_time"), "3": nil, "4": nil} {
		if got := at("version_info", version, "activation_time"); got != want {
			t.Errorf("version %s was activated at %v, want %v", version, got, want)
		}
	}
}
