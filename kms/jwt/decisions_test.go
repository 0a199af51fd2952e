package jwt

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// This file tests the decisions that need no node. The others are in verify_test.go and confirm_test.go.

// claimsWith returns claims that expire at second 1100, and have the given JSON fields.
func claimsWith(t *testing.T, fields string) *jose.Claims {
	t.Helper()
	claims, err := jose.ParseClaims([]byte(`{"exp":1100,` + fields + `}`))
	if err != nil {
		t.Fatal(err)
	}
	return claims
}

func TestWhichVersionsVerify(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name     string
		state    keystate.VersionState
		kid      string
		alg      jose.Alg
		imported bool
		want     jose.Reason
	}{
		{"active", keystate.Active, "k", jose.ES256, false, jose.ReasonNone},
		{"retired", keystate.Retired, "k", jose.ES256, false, jose.ReasonNone},
		{"compromised, left to checkClaims", keystate.Compromised, "k", jose.ES256, false, jose.ReasonNone},
		{"pending", keystate.Pending, "k", jose.ES256, false, jose.ReasonUnknownKey},
		{"suspended", keystate.Suspended, "k", jose.ES256, false, jose.ReasonUnknownKey},
		{"destroyed", keystate.Destroyed, "k", jose.ES256, false, jose.ReasonUnknownKey},
		{"another kid", keystate.Active, "other", jose.ES256, true, jose.ReasonUnknownKey},
		{"another algorithm", keystate.Active, "k", jose.HS256, false, jose.ReasonBadSignature},
		{"no kid, imported", keystate.Active, "", jose.ES256, true, jose.ReasonNone},
		{"no kid, generated", keystate.Active, "", jose.ES256, false, jose.ReasonUnknownKey},
		{"no kid, suspended", keystate.Suspended, "", jose.ES256, true, jose.ReasonUnknownKey},
		{"no kid, another algorithm", keystate.Active, "", jose.HS256, true, jose.ReasonBadSignature},
	} {
		t.Run(tc.name, func(t *testing.T) {
			v := &keystate.KeyVersion{KID: "k", State: tc.state}
			i := &IssuerView{Issuer: &issuerstate.Issuer{Alg: "ES256"}}
			i.byKID = map[string]*keystate.KeyVersion{v.KID: v}
			if tc.imported {
				i.imported = append(i.imported, v)
			}
			verify := i.verifyByKID
			if tc.kid == "" {
				verify = i.verifyWithoutKID
			}

			token := &jose.Token{Header: jose.Header{Alg: tc.alg, KID: tc.kid}}
			_, got, err := verify(nil, token, acceptedOrCompromised)
			if err != nil {
				t.Fatal(err)
			}
			if got != tc.want {
				t.Errorf("reason = %q, want %q", got, tc.want)
			}
		})
	}
}

func TestIssuedBefore(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		fields        string
		revokedBefore int64
		want          bool
	}{
		{`"iat":999`, 1000, true},
		{`"iat":999.9`, 1000, true},
		{`"iat":1000`, 1000, false},
		{`"sub":"no iat"`, 1000, true},
		{`"sub":"no iat"`, 0, false},
	} {
		got := new(IssuerView).issuedBefore(state.New(), claimsWith(t, tc.fields), tc.revokedBefore)
		if got != tc.want {
			t.Errorf("issuedBefore(%s, %d) = %t, want %t", tc.fields, tc.revokedBefore, got, tc.want)
		}
	}
}

func TestCheckFirstUse(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		result  any
		err     error
		want    jose.Reason
		wantErr error
	}{
		"first use":         {result: true},
		"already used":      {err: stateerr.ErrIssuedSpent, want: jose.ReasonReplayed},
		"revoked meanwhile": {err: stateerr.ErrIssuedRevoked, want: jose.ReasonRevoked},
		"expired meanwhile": {err: stateerr.ErrIssuedOver, want: jose.ReasonExpired},
		"not committed":     {err: errs.NoLeader, wantErr: errs.NoLeader},
		"result lost":       {wantErr: errs.OutcomeUnknown},
	} {
		got, err := checkFirstUse(tc.result, tc.err)
		if !errors.Is(err, tc.wantErr) {
			t.Errorf("%s: error = %v, want %v", name, err, tc.wantErr)
		}
		if got != tc.want {
			t.Errorf("%s: reason = %q, want %q", name, got, tc.want)
		}
	}
}

func TestForeignIssuerAndAudience(t *testing.T) {
	t.Parallel()
	rules := &issuerstate.ForeignRules{URLs: []string{"i", "j"}, Audiences: []string{"a", "b"}}
	for _, tc := range []struct {
		name, fields, requested string
		want                    jose.Reason
	}{
		{"first values", `"iss":"i","aud":"a"`, "", jose.ReasonNone},
		{"second values", `"iss":"j","aud":"b"`, "", jose.ReasonNone},
		{"accepted and requested audience", `"iss":"i","aud":["a","x"]`, "x", jose.ReasonNone},
		{"another iss", `"iss":"x","aud":"a"`, "", jose.ReasonWrongIssuer},
		{"no audience", `"iss":"i"`, "", jose.ReasonWrongAudience},
		{"only the requested audience", `"iss":"i","aud":"x"`, "x", jose.ReasonWrongAudience},
		{"only an accepted audience", `"iss":"i","aud":"a"`, "b", jose.ReasonWrongAudience},
	} {
		claims := claimsWith(t, tc.fields)
		got := claims.CheckValidity(&jose.Requirements{
			Issuer:   requiredIssuer(rules, claims),
			Audience: requiredAudience(rules, claims, tc.requested),
		})
		if got != tc.want {
			t.Errorf("%s: reason = %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestBrokenForeignRule(t *testing.T) {
	t.Parallel()
	issuer := &foreignView{Foreign: &issuerstate.Foreign{Rules: issuerstate.ForeignRules{
		Prefix: "p:",
		MaxTTL: 100,
		Claims: []issuerstate.ClaimRule{{Pointer: "/use", Values: []string{"api"}}},
	}}}
	longest := strings.Repeat("x", MaxRevokedName)

	for _, tc := range []struct{ name, fields, want string }{
		{"valid", `"use":"api","iat":1000`, ""},
		{"value in an array", `"use":["id","api"]`, ""},
		{"missing claim", `"iat":1000`, "/use"},
		{"another value", `"use":"id"`, "/use"},
		{"long lifetime from iat", `"use":"api","iat":999,"nbf":1000`, "max_ttl"},
		{"long lifetime from nbf", `"use":"api","nbf":999`, "max_ttl"},
		{"bound to a certificate", `"use":"api","cnf":{"x5t#S256":"x"}`, "cnf"},
		{"long jti", `"use":"api","jti":"x` + longest + `"`, "could not be revoked"},
		{"long subject with the prefix", `"use":"api","sub":"` + longest + `"`, "could not be revoked"},
	} {
		token := checkedToken{foreign: issuer, claims: claimsWith(t, tc.fields)}
		got := token.brokenForeignRule(1000)
		if tc.want == "" && got != "" {
			t.Errorf("%s: rejected because %s", tc.name, got)
		}
		if !strings.Contains(got, tc.want) {
			t.Errorf("%s: got %q, want it to mention %q", tc.name, got, tc.want)
		}
	}
}

func TestCheckHolderRequiresTheMatchingScheme(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		thumbprint string
		proof      *Proof
		want       error
	}{
		"bearer token":                {},
		"bearer token with a proof":   {proof: &Proof{}, want: errs.InvalidDPoPProof},
		"bound token without a proof": {thumbprint: "key", want: errs.InvalidDPoPProof},
	} {
		if err := checkHolder(nil, tc.thumbprint, tc.proof); !errors.Is(err, tc.want) {
			t.Errorf("%s: got %v, want %v", name, err, tc.want)
		}
	}
}

func TestGatewayLearnsNothingAboutARejectedToken(t *testing.T) {
	t.Parallel()
	for _, reason := range jose.Reasons() {
		want := Decision{Access: Denied}
		if reason == jose.ReasonInsufficientScope {
			want.Access = InsufficientScope
		}

		got := decisionOf(&checkedToken{reason: reason, claims: claimsWith(t, `"sub":"ann"`)})
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", reason, diff)
		}
	}
}
