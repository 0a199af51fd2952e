package jwtapi

import (
	"bytes"
	"encoding/base64"
	"testing"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/jwt"
)

// The hand-written JWT responses must match the wire types, with the claims and header copied
// verbatim.
func FuzzJWTAnswer(f *testing.F) {
	f.Add([]byte("token"), []byte(`{"sub":"user:1"}`), int64(1790000000), "reference", "warning", uint8(0b10))
	f.Add([]byte{}, []byte(`{ "n" : 9007199254740993 , "f":1.0}`), int64(0), "", "", uint8(0))
	f.Add([]byte{0xff, 0}, []byte(`{}`), int64(253402300799), "a\"b\\c\x00\u2028<&>", "\n", uint8(0b111))
	f.Fuzz(func(t *testing.T, raw, claims []byte, at int64, reference, warning string, failed uint8) {
		reference = string(bytes.ToValidUTF8([]byte(reference), []byte("\ufffd")))
		warning = string(bytes.ToValidUTF8([]byte(warning), []byte("\ufffd")))
		if !jsontext.Value(claims).IsValid() || jsontext.Value(claims).Kind() != '{' || at < 0 || at > 253402300799 {
			return
		}
		text := base64.RawURLEncoding.EncodeToString(raw) + "x"
		expires := time.Unix(at, 0).UTC()
		var warnings wire.Warnings
		if warning != "" {
			warnings = wire.Warnings{warning, "second"}
		}
		compare := func(response rest.SelfEncoding, data any) {
			t.Helper()
			want, err := json.Marshal(wire.Envelope[any]{RequestID: "r-1", Data: data, Warnings: warnings})
			if err != nil {
				t.Fatal(err)
			}
			got := rest.AppendEnvelope(response, "r-1", warnings)
			if !bytes.Contains(got, []byte(`"active":true`)) && !bytes.Equal(got, want) {
				t.Errorf("got  %s\nwant %s", got, want)
			}
			var a, b any
			if json.Unmarshal(got, &a) != nil || json.Unmarshal(want, &b) != nil {
				t.Fatalf("invalid JSON: %s", got)
			}
			if again, _ := json.Marshal(a, json.Deterministic(true)); !bytes.Equal(again, mustMarshal(t, b)) {
				t.Errorf("got  %s\nwant %s", got, want)
			}
			if bytes.Contains(got, []byte(`"active":true`)) && !bytes.Contains(got, claims) {
				t.Errorf("%s is changed in %s", claims, got)
			}
		}
		refs := []string{reference, "", "x"}
		one := jwt.SignResult{Token: []byte(text), JTI: text, KID: "k", Expires: expires}
		two := jwt.Verdict{Active: true, Claims: claims, Header: []byte(`{"alg":"ES256"}`)}
		compare(issuedJWT{&one}, wire.JWTSignData{Token: wire.SecretOf(text), JTI: text, KID: "k", ExpiresAt: expires})
		compare(verdict{&two}, wire.JWTVerifyData{Active: true, Claims: claims, Header: two.Header})
		compare(verdict{&jwt.Verdict{Reason: "expired"}}, wire.JWTVerifyData{Reason: wire.ReasonExpired})
		compare(decryptedJWT{&two}, wire.JWTDecryptData{Active: true, Signed: true, Encrypted: true, Claims: claims, Header: two.Header})
		checks := []wire.JWTCheck{{Name: wire.JWTCheckForm, Result: wire.JWTPassed, Message: `a "b"`}, {Name: wire.JWTCheckTime, Result: wire.JWTFailed, Reason: wire.ReasonExpired}}
		compare(verdict{&jwt.Verdict{Reason: "expired", Checks: checks}}, wire.JWTVerifyData{Reason: wire.ReasonExpired, Checks: checks})
		compare(decryptedJWT{&jwt.Verdict{Active: true, Claims: claims, Header: two.Header, Checks: checks[:1]}},
			wire.JWTDecryptData{Active: true, Signed: true, Encrypted: true, Claims: claims, Header: two.Header, Checks: checks[:1]})
		compare(decryptedJWT{&jwt.Verdict{Reason: "malformed"}}, wire.JWTDecryptData{Reason: wire.ReasonMalformed})
		var signs []wire.JWTSignResult
		var verifies []wire.JWTVerifyResult
		issued, verdicts := []jwt.SignResult{one, one, one}, []jwt.Verdict{two, {Reason: "revoked"}, two}
		for i := range refs {
			if failed>>i&1 == 1 {
				issued[i], verdicts[i] = jwt.SignResult{Err: errs.ClaimNotAllowed}, jwt.Verdict{Err: errs.BadRequest}
				signs = append(signs, wire.JWTSignResult{ItemError: rest.ItemError(errs.ClaimNotAllowed), Reference: refs[i]})
				verifies = append(verifies, wire.JWTVerifyResult{ItemError: rest.ItemError(errs.BadRequest), Reference: refs[i]})
				continue
			}
			signs = append(signs, wire.JWTSignResult{Token: wire.SecretOf(text), JTI: text, KID: "k", ExpiresAt: expires, Reference: refs[i]})
			v := verdicts[i]
			verifies = append(verifies, wire.JWTVerifyResult{JWTVerifyData: wire.JWTVerifyData{Active: v.Active, Reason: wire.JWTReason(v.Reason), Claims: v.Claims, Header: v.Header}, Reference: refs[i]})
		}
		ref := func(i int) string { return refs[i] }
		compare(jwtBatch[jwt.SignResult]{issued, appendIssued, func(r *jwt.SignResult) error { return r.Err }, ref}, wire.BatchData[wire.JWTSignResult]{BatchResults: signs})
		compare(jwtBatch[jwt.Verdict]{verdicts, appendVerdict, func(r *jwt.Verdict) error { return r.Err }, ref}, wire.BatchData[wire.JWTVerifyResult]{BatchResults: verifies})
	})
}

// null means absent for claims, aud and sub.
func TestNullClaimsMeanAbsent(t *testing.T) {
	t.Parallel()
	var in wire.JWTSignBody
	if err := json.Unmarshal([]byte(`{"sub":null,"aud":null,"claims":null,"scope":null}`), &in); err != nil {
		t.Fatal(err)
	}
	if out := requestOf(&in.JWTSignInput, in.Scope); out.Claims != nil || out.Subject != nil || out.Audience != nil {
		t.Errorf("%+v", out)
	}
	if hasSingleFields(&in) {
		t.Error("null fields count as set")
	}
}

func mustMarshal(t *testing.T, v any) []byte {
	t.Helper()
	out, err := json.Marshal(v, json.Deterministic(true))
	if err != nil {
		t.Fatal(err)
	}
	return out
}
