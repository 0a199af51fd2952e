package api_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	gojose "github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
)

// jwtSegment returns the decoded header (0) or claims (1) of a token.
func jwtSegment(t *testing.T, token string, index int) string {
	t.Helper()
	segments := strings.Split(token, ".")
	if len(segments) != 3 {
		t.Fatalf("the token has %d segments, want 3", len(segments))
	}

	text, err := base64.RawURLEncoding.DecodeString(segments[index])
	if err != nil {
		t.Fatalf("decode segment %d: %v", index, err)
	}
	return string(text)
}

// verifyWithJWKS verifies a token with go-jose, and the JWK that the token's kid selects.
func verifyWithJWKS(jwks *resttest.Response, alg, token string) error {
	var keys gojose.JSONWebKeySet
	if err := json.Unmarshal(jwks.Body.Bytes(), &keys); err != nil {
		return err
	}

	parsed, err := gojose.ParseSignedCompact(token, []gojose.SignatureAlgorithm{gojose.SignatureAlgorithm(alg)})
	if err != nil {
		return err
	}
	_, err = parsed.Verify(keys)
	return err
}

func TestSignedJWTsVerifyWithTheJWKS(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for typ, algs := range map[string]string{
		"ecdsa-p256": "ES256",
		"ecdsa-p384": "ES384",
		"ecdsa-p521": "ES512",
		"ed25519":    "EdDSA",
		"rsa-2048":   "RS256 RS384 RS512 PS256 PS384 PS512",
	} {
		root.Post("transit/keys/"+typ, resttest.Fields{"type": typ}).WantOK()
		for alg := range strings.FieldsSeq(algs) {
			signed := root.Post("transit/sign/"+typ, fmt.Sprintf(`{"alg":%q,"claims":{"sub":"a"}}`, alg)).
				WantOK().
				WantNoWarnings().
				WantValue("data.key_version", "1")

			token := signed.Value("data.token")
			header := fmt.Sprintf(`{"alg":%q,"kid":%q,"typ":"JWT"}`, alg, signed.Value("data.kid"))
			resttest.WantEqual(t, "the header", jwtSegment(t, token, 0), header)

			if err := verifyWithJWKS(root.Get("transit/keys/"+typ+"/jwks").WantOK(), alg, token); err != nil {
				t.Errorf("%s: %v", alg, err)
			}
		}
	}
}

func TestLargestJWTStaysWithinTheTokenLimit(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.Post("transit/keys/k", `{"type":"ml-dsa-87"}`).WantOK()

	claims := `{"a":"` + strings.Repeat("x", 32<<10-8) + `"}`
	header := `{"a":"` + strings.Repeat("x", 8<<10-100) + `"}`
	signed := root.Post("transit/sign/k", `{"claims":`+claims+`,"header":`+header+`}`).WantOK()

	token, err := jose.Parse(signed.Value("data.token"))
	if err != nil {
		t.Fatalf("parse the token: %v", err)
	}
	root.Post("transit/verify/k", resttest.Fields{
		"input":                base64.StdEncoding.EncodeToString(token.SigningInput),
		"signature":            "vault:v1:" + base64.RawURLEncoding.EncodeToString(token.Signature),
		"marshaling_algorithm": "jws",
	}).WantValue("data.valid", "true")
	root.Get("transit/keys/k/jwks").WantValue("keys.0.alg", "ML-DSA-87")
}

func TestJWTClaimsAreCopiedByteForByte(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.Post("transit/keys/k", `{"type":"ecdsa-p256"}`).WantOK()

	const claims = "{ \"z\": 12345678901234567890123,\n\"a\": 1.0e2, \"s\": \"\\u00e9é\\/<&>\" }"
	for name, body := range map[string]any{
		"an object":               `{"claims": ` + claims + ` }`,
		"a string":                resttest.Fields{"claims": claims},
		"the contents of a file":  resttest.Fields{"claims": "\ufeff" + claims + "\r\n"},
		"beside an unknown field": `{"other":1,"claims":` + claims + `}`,
	} {
		token := root.Post("transit/sign/k", body).WantOK().Value("data.token")
		resttest.WantEqual(t, "the claims from "+name, jwtSegment(t, token, 1), claims)
	}
}

func TestJWTHeaderFields(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	kid := root.Post("transit/keys/k", `{"type":"ecdsa-p256"}`).WantOK().Value("data.keys.1.kid")

	for given, want := range map[string]string{
		`null`:                         `{"alg":"ES256","kid":"KID","typ":"JWT"}`,
		`{"typ":"at+jwt"}`:             `{"alg":"ES256","kid":"KID","typ":"at+jwt"}`,
		`{"typ":null}`:                 `{"alg":"ES256","kid":"KID"}`,
		`"{\"typ\":\"\"}"`:             `{"alg":"ES256","kid":"KID"}`,
		`{"z":[1],"cty":"x","a\"":""}`: `{"alg":"ES256","cty":"x","kid":"KID","typ":"JWT","z":[1],"a\"":""}`,
	} {
		token := root.Post("transit/sign/k", `{"claims":{},"header":`+given+`}`).WantOK().Value("data.token")
		resttest.WantEqual(t, "the header for "+given, jwtSegment(t, token, 0), strings.Replace(want, "KID", kid, 1))
	}
}

func TestSignJWTRejectsInvalidRequests(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.Post("transit/keys/k", `{"type":"ed25519"}`).WantOK()

	withHeader := func(header string) string { return `"alg":"EdDSA","claims":{},"header":` + header }
	withOption := func(option string) string { return `"alg":"EdDSA","claims":{},` + option }
	for _, test := range []struct{ body, field, words string }{
		{`"claims":{}`, "alg", "EdDSA, Ed25519"},
		{`"claims":{},"algorithm":"EdDSA"`, "alg", "don't send it in algorithm"},
		{`"claims":{},"alg":"none"`, "alg", "use one of"},
		{`"claims":{},"alg":"HS256"`, "alg", "use one of"},
		{`"claims":{},"alg":"eddsa"`, "alg", "calls that EdDSA"},

		{`"alg":"EdDSA","claims":[]`, "claims", "one JSON object"},
		{`"alg":"EdDSA","claims":""`, "claims", "one JSON object"},
		{`"alg":"EdDSA","claims":"e30="`, "claims", "one JSON object"},
		{`"alg":"EdDSA","claims":"{}{}"`, "claims", "one JSON object"},
		{`"alg":"EdDSA","claims":{"sub":"a","s\u0075b":"b"}`, "claims", "no duplicate names"},
		{`"alg":"EdDSA","claims":{"a":"` + strings.Repeat("x", 32<<10) + `"}`, "claims", "32 KiB"},

		{withHeader(`[]`), "header", "one JSON object"},
		{withHeader(`{"a":1,"a":2}`), "header", "no duplicate names"},
		{withHeader(`{"a":1,"A":2}`), "header", "twice"},
		{withHeader(`{"alg":"none"}`), "header", "signing key version"},
		{withHeader(`{"\u0041LG":"none"}`), "header", "signing key version"},
		{withHeader(`{"kid":"other"}`), "header", "signing key version"},
		{withHeader(`{"\u212aid":"other"}`), "header", "printable ASCII"},
		{withHeader(`{"crit":["exp"]}`), "header", "how a verifier reads"},
		{withHeader(`{"b64":false}`), "header", "how a verifier reads"},
		{withHeader(`{"zip":"DEF"}`), "header", "how a verifier reads"},
		{withHeader(`{"enc":"A256GCM"}`), "header", "how a verifier reads"},
		{withHeader(`{"jwk":{}}`), "header", "which key to trust"},
		{withHeader(`{"jku":"https://a.example"}`), "header", "which key to trust"},
		{withHeader(`{"x5u":"https://a.example"}`), "header", "which key to trust"},
		{withHeader(`{"x5c":["AA=="]}`), "header", "must be true"},
		{withHeader(`{"x5t":"AA"}`), "header", "must be true"},
		{withHeader(`{"X5C":true}`), "header", "differs in case"},
		{withHeader(`{"x5t#S256":true}`), "header", "no certificate"},
		{withHeader(`{"typ":1}`), "header", "must be a string"},
		{withHeader(`{"Typ":"JWT"}`), "header", "lowercase"},
		{withHeader(`{"a":"` + strings.Repeat("x", 8<<10) + `"}`), "header", "8 KiB"},
		{withHeader(`{"a":"` + strings.Repeat("x", 8<<10-20) + `"}`), "header", "8 KiB"},

		{withOption(`"prehashed":true`), "prehashed", "contradicts"},
		{withOption(`"hash_algorithm":"sha2-512"`), "hash_algorithm", "contradicts"},
		{withOption(`"signature_algorithm":"pkcs1v15"`), "signature_algorithm", "contradicts"},
		{withOption(`"marshaling_algorithm":"der"`), "marshaling_algorithm", "contradicts"},
		{withOption(`"salt_length":"20"`), "salt_length", "contradicts"},
	} {
		root.Post("transit/sign/k", "{"+test.body+"}").
			WantError(400, wire.BadRequest, test.field).
			WantMessage(test.words)
	}

	defaults := `"hash_algorithm":"sha2-256","signature_algorithm":"pss","marshaling_algorithm":"asn1"`
	root.Post("transit/sign/k", "{"+withOption(defaults)+"}").WantOK()
}

func TestOnlyPlainSigningKeysHaveJWTsAndAJWKS(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.Post("transit/keys/secret", `{"type":"hmac"}`).WantOK()
	root.Post("transit/keys/derived", `{"type":"ed25519","derived":true}`).WantOK()
	root.CreateSampleIssuer()

	for key, code := range map[string]wire.Code{
		"secret":  wire.KeyTypeUnsupported,
		"derived": wire.KeyTypeUnsupported,
		"acme":    wire.KeyBound, // invariant 12
	} {
		root.Post("transit/sign/"+key, `{"claims":{},"context":"YQ=="}`).WantValue("code", string(code))
		root.Get("transit/keys/"+key+"/jwks").WantValue("code", string(code))
		root.Post("transit/keys/"+key+"/config", `{"public_jwks":true}`).WantValue("code", string(code))
	}
}

func TestInputWinsOverClaims(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.Post("transit/keys/k", `{"type":"ecdsa-p256"}`).WantOK()

	for _, body := range []string{
		`{"input":"YQ==","claims":{}}`,
		`{"input":"YQ==","alg":"ES256"}`,
		`{"batch_input":[{"input":"YQ==","claims":{}}]}`,
		`{"batch_input":[{"claims":{}},{"input":"YQ=="}]}`,
	} {
		root.Post("transit/sign/k", body).WantOK().WantWarning("to get a JWT").WantBodyOmits(`"token"`)
	}

	root.Post("transit/sign/k", `{"input":"","claims":{}}`).WantOK().WantBodyContains(`"token"`)
	root.Post("transit/sign/k", `{"alg":"ES256"}`).WantError(400, wire.BadRequest, "input").WantMessage("claims")
}

func TestJWTBatch(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.Post("transit/keys/k", `{"type":"ecdsa-p256"}`).WantOK()
	root.Post("transit/keys/k/rotate", nil).WantOK()

	signed := root.Post("transit/sign/k", `{"header":{"typ":"at+jwt"},"batch_input":[
		{"claims":{"n":0},"reference":"first"},
		{"claims":{"n":1},"header":{},"key_version":1},
		{"reference":"empty"},
		{"claims":{},"header":{"kid":"x"}}]}`).
		WantOK().
		WantValue("data.batch_results.0.reference", "first").
		WantValue("data.batch_results.0.key_version", "2").
		WantValue("data.batch_results.1.key_version", "1").
		WantValueContains("data.batch_results.2.error", "needs its own").
		WantValue("data.batch_results.3.code", string(wire.BadRequest)).
		WantValue("data.batch_results.3.token", "")

	jwks := root.Get("transit/keys/k/jwks")
	for i, typ := range []string{"at+jwt", "JWT"} {
		token := signed.Value(fmt.Sprintf("data.batch_results.%d.token", i))
		resttest.WantEqual(t, "the claims", jwtSegment(t, token, 1), fmt.Sprintf(`{"n":%d}`, i))
		if header := jwtSegment(t, token, 0); !strings.Contains(header, `"typ":"`+typ+`"`) {
			t.Errorf("item %d has the header %s, want the typ %s", i, header, typ)
		}
		if err := verifyWithJWKS(jwks, "ES256", token); err != nil {
			t.Errorf("item %d: %v", i, err)
		}
	}

	root.Post("transit/sign/k", `{"batch_input":[{"claims":{}}],"audit_claims":["sub"]}`).
		WantError(400, wire.BadRequest, "audit_claims")
}

func TestJWTIsAuditedWithoutItsClaims(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).RecordAudit()
	root.Post("transit/keys/k", `{"type":"ecdsa-p256"}`).WantOK()
	service := root.As(root.TokenWithPolicy("p", `path "transit/sign/k" { capabilities = ["update"] }`))

	body := `{"claims":{"sub":"ann","jti":"j-1","email":"ann@example.com"},"audit_claims":["sub","jti"]}`
	signed := service.Post("transit/sign/k", body).WantOK()

	record := signed.Record()
	resttest.WantEqual(t, "the operation", record.Operation, "transit/sign")
	resttest.WantEqual(t, "the jti", record.JTI, "j-1")
	resttest.WantEqual(t, "the claims", record.Claims, []audit.Claim{{Name: "sub", Value: "ann"}})

	for _, private := range append(strings.Split(signed.Value("data.token"), ".")[1:], "ann@example.com") {
		if strings.Contains(root.AuditLog(), private) {
			t.Errorf("the audit log contains %q", private)
		}
	}
}

func TestJWTIsWithheldIfItsVersionIsCompromisedMeanwhile(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.Post("transit/keys/k", `{"type":"ecdsa-p256"}`).WantOK()

	root.DoAfterRecord(audit.TypeRequest, "POST", "transit/keys/k/state", `{"version":1,"state":"compromised"}`)
	root.Post("transit/sign/k", `{"claims":{}}`).WantValue("code", string(wire.VersionState)).WantBodyOmits("eyJ")
}
