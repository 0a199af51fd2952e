package jwtauth

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// The files named *decisions_test.go check single decisions, without a node. The others run whole requests.

type (
	jwtRule   = authstate.JWTRule
	jwtConfig = authstate.JWTConfig
)

// claimsOf returns the claims with the given JSON fields.
func claimsOf(t *testing.T, fields string) claims {
	t.Helper()
	c, err := parseClaims([]byte("{" + fields + "}"))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func applicantFor(t *testing.T, role jwtRule, fields string) *applicant {
	t.Helper()
	return &applicant{role: &role, rule: compile(&role), claims: claimsOf(t, fields)}
}

// wantChecks compares checks with a list such as "nbf !exp", in which a failed rule has an exclamation mark.
func wantChecks(t *testing.T, name string, checks []external.Check, want string) {
	t.Helper()
	var got []string
	for _, check := range checks {
		if check.Err == nil {
			got = append(got, check.Rule)
			continue
		}
		got = append(got, "!"+check.Rule)
		if !errors.Is(check.Told, errs.LoginRefused) {
			t.Errorf("%s: the client is told %v, want %v", name, check.Told, errs.LoginRefused)
		}
	}
	if got := strings.Join(got, " "); got != want {
		t.Errorf("%s: checks = %q, want %q", name, got, want)
	}
}

// wantFailure checks that a rule failed with a message for the client that contains told, or passed if rule is "".
func wantFailure(t *testing.T, name string, check external.Check, rule, told string) {
	t.Helper()
	switch {
	case rule == "" && check.Err != nil:
		t.Errorf("%s: failed the rule %q: %v", name, check.Rule, check.Err)
	case rule == "":
	case check.Err == nil:
		t.Errorf("%s: passed, want it to fail the rule %q", name, rule)
	case check.Rule != rule:
		t.Errorf("%s: failed the rule %q, want %q", name, check.Rule, rule)
	case !strings.Contains(check.Told.Error(), told):
		t.Errorf("%s: the client is told %q, want %q", name, check.Told, told)
	}
}

func isNoVerdict(check external.Check) bool { return errs.Subcode(check.Told) == wire.SubcodeNoVerdict }

func TestChooseRole(t *testing.T) {
	t.Parallel()
	plain := &authstate.ExternalConfig{JWT: &jwtConfig{}}
	withDefault := &authstate.ExternalConfig{JWT: &jwtConfig{DefaultRole: "usual"}}

	for name, tc := range map[string]struct {
		config          *authstate.ExternalConfig
		requested, want string
		rule, told      string
	}{
		"requested":   {config: withDefault, requested: " ci\n", want: "ci"},
		"default":     {config: withDefault, requested: " ", want: "usual"},
		"no default":  {config: plain, rule: "role", told: "missing role"},
		"no settings": {requested: "ci", rule: "config", told: "could not load configuration"},
	} {
		got, check := chooseRole(&mounts.Mount{Path: "auth/jwt/"}, tc.config, tc.requested)
		wantFailure(t, name, check, tc.rule, tc.told)
		if got != tc.want {
			t.Errorf("%s: role = %q, want %q", name, got, tc.want)
		}
	}
}

func TestCheckTakesJWT(t *testing.T) {
	t.Parallel()
	wantChecks(t, "jwt role", checkTakesJWT(&jwtRule{}), "")
	wantChecks(t, "oidc role", checkTakesJWT(&jwtRule{OIDC: true}), "!role_type")
}

func TestParseToken(t *testing.T) {
	t.Parallel()
	token := func(header, payload string) string {
		return b64.EncodeToString([]byte(header)) + "." + b64.EncodeToString([]byte(payload)) + ".AAAA"
	}
	for name, tc := range map[string]struct{ text, rule string }{
		"signed":          {token(`{"alg":"ES256"}`, `{"sub":"ann"}`), ""},
		"not a JWT":       {"x", "jwt"},
		"alg none":        {token(`{"alg":"none"}`, `{}`), "jwt"},
		"list of claims":  {token(`{"alg":"ES256"}`, `[]`), "jwt"},
		"duplicate claim": {token(`{"alg":"ES256"}`, `{"sub":"ann","sub":"bob"}`), "jwt"},
	} {
		_, _, check := parseToken(tc.text)
		wantFailure(t, name, check, tc.rule, "not a well-formed signed JWT")
	}
}

func TestCheckSignature(t *testing.T) {
	t.Parallel()
	const noKnownKey = "no known key successfully validated"
	for name, tc := range map[string]struct {
		err         error
		unavailable bool
		rule, told  string
	}{
		"valid":           {},
		"wrong signature": {keysource.ErrSignature, false, "signature", noKnownKey},
		"unknown key":     {keysource.ErrUnknownKey, false, "signature", noKnownKey},
		"wrong algorithm": {keysource.ErrAlg, false, "jwt_supported_algs", noKnownKey},
		"any other error": {errors.New("unforeseen"), false, "signature", noKnownKey},
		"outage":          {keysource.ErrUnavailable, true, "keys", "could not be fetched"},
	} {
		check := checkSignature(claims{}, tc.err, tc.unavailable)
		wantFailure(t, name, check, tc.rule, tc.told)
		if got := isNoVerdict(check); got != tc.unavailable {
			t.Errorf("%s: no verdict = %t, want %t", name, got, tc.unavailable)
		}
	}
}

func TestCheckIssuer(t *testing.T) {
	t.Parallel()
	for fields, rule := range map[string]string{
		`"iss":"https://a"`:   "",
		`"iss":"https://a/"`:  "bound_issuer",
		`"iss":["https://a"]`: "bound_issuer",
		``:                    "bound_issuer",
	} {
		wantFailure(t, fields, checkIssuer(claimsOf(t, fields), "https://a"), rule, "invalid issuer (iss) claim")
	}
}

func TestCheckSubject(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ bound, fields, want string }{
		"not bound":    {"", `"sub":"ann"`, ""},
		"same":         {"ann", `"sub":"ann"`, "bound_subject"},
		"another case": {"ann", `"sub":"Ann"`, "!bound_subject"},
		"no glob":      {"a*", `"sub":"ann"`, "!bound_subject"},
		"number":       {"1", `"sub":1`, "!bound_subject"},
		"missing":      {"ann", ``, "!bound_subject"},
	} {
		wantChecks(t, name, applicantFor(t, jwtRule{Subject: tc.bound, Glob: true}, tc.fields).checkSubject(), tc.want)
	}
}

func TestCheckAudience(t *testing.T) {
	t.Parallel()
	const passes, fails = "bound_audiences", "!bound_audiences"
	bound := jwtRule{Audiences: []string{"a", "b"}}
	elsewhere := jwtRule{Audiences: []string{"a"}, AudienceClaim: "client_id"}

	for name, tc := range map[string]struct {
		role         jwtRule
		fields, want string
	}{
		"string":                     {bound, `"aud":"b"`, passes},
		"list":                       {bound, `"aud":["x","a"]`, passes},
		"another string":             {bound, `"aud":"x"`, fails},
		"another list":               {bound, `"aud":["x"]`, fails},
		"missing":                    {bound, ``, fails},
		"no glob":                    {jwtRule{Audiences: []string{"*"}, Glob: true}, `"aud":"x"`, fails},
		"in another claim":           {elsewhere, `"client_id":"a"`, passes},
		"aud, but not that claim":    {elsewhere, `"aud":"a"`, fails},
		"jwt role with no audience":  {jwtRule{}, `"aud":"a"`, fails},
		"oidc role with no audience": {jwtRule{OIDC: true}, `"aud":"a"`, ""},
		"oidc role with an audience": {jwtRule{OIDC: true, Audiences: []string{"b"}}, `"aud":"a"`, fails},
	} {
		wantChecks(t, name, applicantFor(t, tc.role, tc.fields).checkAudience(), tc.want)
	}
}

func TestCheckBoundClaims(t *testing.T) {
	t.Parallel()
	const passes, fails = "bound_claims.a", "!bound_claims.a"
	for name, tc := range map[string]struct {
		bound        string
		glob         bool
		fields, want string
	}{
		"none":                    {``, false, `"a":"x"`, ""},
		"same":                    {`{"a":"x"}`, false, `"a":"x"`, passes},
		"one of each list":        {`{"a":["x","y"]}`, false, `"a":["z","y"]`, passes},
		"another value":           {`{"a":"x"}`, false, `"a":"y"`, fails},
		"null":                    {`{"a":"*"}`, true, `"a":null`, fails},
		"glob":                    {`{"a":"x*"}`, true, `"a":"xy"`, passes},
		"star without glob":       {`{"a":"x*"}`, false, `"a":"xy"`, fails},
		"boolean":                 {`{"a":true}`, false, `"a":true`, passes},
		"string for a boolean":    {`{"a":true}`, false, `"a":"true"`, fails},
		"number for a glob":       {`{"a":"*"}`, true, `"a":1`, fails},
		"number that would round": {`{"a":9007199254740993}`, false, `"a":9007199254740992`, fails},
		"pointer":                 {`{"/a/b":"x"}`, false, `"a":{"b":"x"}`, "bound_claims./a/b"},
		"every entry":             {`{"a":"x","b":"y"}`, false, `"b":"y"`, fails + " bound_claims.b"},
		"invalid setting":         {`[]`, false, `"a":"x"`, "!bound_claims"},
	} {
		role := jwtRule{Claims: []byte(tc.bound), Glob: tc.glob}
		wantChecks(t, name, applicantFor(t, role, tc.fields).checkBoundClaims(), tc.want)
	}
}

func TestCheckDates(t *testing.T) {
	t.Parallel()
	const valid, early, late, malformed = "nbf exp", "!nbf exp", "nbf !exp", "!exp"
	for name, tc := range map[string]struct {
		role         jwtRule
		fields, want string
	}{
		"exp within the skew":     {jwtRule{}, `"iat":1,"exp":940`, valid},
		"exp beyond the skew":     {jwtRule{}, `"iat":1,"exp":939.5`, late},
		"no skew":                 {jwtRule{ClockSkew: -1}, `"iat":1,"exp":999`, late},
		"larger skew":             {jwtRule{ClockSkew: 100}, `"iat":1,"exp":900`, valid},
		"nbf within the skew":     {jwtRule{}, `"nbf":1060,"exp":2000`, valid},
		"nbf beyond the skew":     {jwtRule{}, `"nbf":1061,"exp":2000`, early},
		"future iat, past nbf":    {jwtRule{}, `"nbf":1,"iat":1061,"exp":2000`, early},
		"no exp, recent":          {jwtRule{}, `"iat":790`, valid},
		"no exp, old":             {jwtRule{}, `"iat":789`, late},
		"no exp, recent nbf":      {jwtRule{}, `"iat":1,"nbf":790`, valid},
		"no exp, larger leeway":   {jwtRule{ExpirationLeeway: 900}, `"iat":40`, valid},
		"only exp, near":          {jwtRule{}, `"exp":1210`, valid},
		"only exp, far":           {jwtRule{}, `"exp":1211`, early},
		"only exp, larger leeway": {jwtRule{NotBeforeLeeway: 900}, `"exp":1960`, valid},
		"Keycloak's nbf":          {jwtRule{}, `"nbf":0,"iat":1000,"exp":2000`, valid},
		"no dates":                {jwtRule{}, `"nbf":0`, malformed},
		"exp of zero":             {jwtRule{}, `"iat":1000,"exp":0`, malformed},
		"negative nbf":            {jwtRule{}, `"nbf":-1,"exp":1100`, malformed},
		"iat as a string":         {jwtRule{}, `"iat":"1000","exp":1100`, malformed},
		"ID token":                {jwtRule{OIDC: true}, `"iat":1000,"exp":1100`, valid},
		"ID token without exp":    {jwtRule{OIDC: true}, `"iat":1000`, malformed},
		"ID token without iat":    {jwtRule{OIDC: true}, `"nbf":1000,"exp":1100`, malformed},
	} {
		wantChecks(t, name, applicantFor(t, tc.role, tc.fields).checkDates(time.Unix(1000, 0)), tc.want)
	}
}

func TestUserName(t *testing.T) {
	t.Parallel()
	const missing, unusable = "not found in token", "could not be converted to string"
	plain := jwtRule{UserClaim: "u"}
	const both = `"/u/v":"plain","u":{"v":"nested"}`

	for name, tc := range map[string]struct {
		role               jwtRule
		fields, want, told string
	}{
		"string":            {plain, `"u":"ann"`, "ann", ""},
		"number":            {plain, `"u":42`, "42", ""},
		"pointer":           {jwtRule{UserClaim: "/u/v", UserClaimPointer: true}, both, "nested", ""},
		"name with a slash": {jwtRule{UserClaim: "/u/v"}, both, "plain", ""},
		"missing":           {plain, ``, "", missing},
		"empty":             {plain, `"u":""`, "", unusable},
		"list":              {plain, `"u":["ann"]`, "", unusable},
	} {
		got, check := applicantFor(t, tc.role, tc.fields).userName()
		if got != tc.want {
			t.Errorf("%s: name = %q, want %q", name, got, tc.want)
		}

		rule := ""
		if tc.told != "" {
			rule = "user_claim"
		}
		wantFailure(t, name, check, rule, tc.told)
	}
}

func TestMapClaims(t *testing.T) {
	t.Parallel()
	role := jwtRule{Mappings: map[string]string{"a": "first", "/b/c": "second"}}
	for fields, tc := range map[string]struct {
		meta     map[string]string
		failures string
	}{
		`"a":"x","b":{"c":true}`: {map[string]string{"first": "x", "second": "true"}, ""},
		`"a":null`:               {map[string]string{}, ""},
		`"a":["x"],"b":{"c":1}`:  {map[string]string{"second": "1"}, "!claim_mappings.a"},
	} {
		meta, failures := applicantFor(t, role, fields).mapClaims()
		wantChecks(t, fields, failures, tc.failures)
		if diff := cmp.Diff(tc.meta, meta); diff != "" {
			t.Errorf("%s (-want +got):\n%s", fields, diff)
		}
	}
}

// verification has no call here, so the test fails if the check looks at the state.
func TestForgedTokenIsNotLookedUp(t *testing.T) {
	t.Parallel()
	v := &verification{Attempt: &external.Attempt{Explain: true}, token: &jose.Token{Payload: []byte(`{}`)}}
	v.role = &jwtRule{}
	wantChecks(t, "no signer", v.checkWithdrawn(), "")
}

func TestBrokenTrust(t *testing.T) {
	t.Parallel()
	const iss = "https://a"
	job := proof{}
	job.Issuer = iss
	person := job
	person.Client = "signet"

	pairs := func(issuers ...string) (config jwtConfig) {
		for _, issuer := range issuers {
			config.JWKS = append(config.JWKS, authstate.JWKSSource{URL: issuer + "/keys", Issuer: issuer})
		}
		return config
	}

	for name, tc := range map[string]struct {
		proof  proof
		config jwtConfig
		oidc   bool
		want   string
	}{
		"unchanged":             {job, jwtConfig{Issuer: iss}, false, ""},
		"now by discovery":      {job, jwtConfig{DiscoveryURL: iss + "/"}, false, ""},
		"now one of several":    {job, pairs("https://b", iss), false, ""},
		"another issuer":        {job, jwtConfig{Issuer: "https://b"}, true, "bound_issuer"},
		"no longer among pairs": {job, pairs("https://b"), false, "bound_issuer"},
		"role became oidc":      {job, jwtConfig{Issuer: iss}, true, "role_type"},
		"role became jwt":       {person, jwtConfig{Issuer: iss}, false, "role_type"},
		"same client":           {person, jwtConfig{Issuer: iss, ClientID: "signet"}, true, ""},
		"another client":        {person, jwtConfig{Issuer: iss, ClientID: "other"}, true, "oidc_client_id"},
		"job and a new client":  {job, jwtConfig{Issuer: iss, ClientID: "other"}, false, ""},
	} {
		if got := tc.proof.brokenTrust(&tc.config, &jwtRule{OIDC: tc.oidc}, iss); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestBrokenBinding(t *testing.T) {
	t.Parallel()
	const kept = `"sub":"ann","aud":"a","team":"shop","exp":1` // "groups" was too large to keep
	role := func(subject, audience, bound string) jwtRule {
		return jwtRule{Subject: subject, Audiences: []string{audience}, Claims: []byte(bound)}
	}
	atLogin := role("ann", "a", `{"groups":"ops"}`)
	p := proof{Rule: ruleDigest(&atLogin)}

	for name, tc := range map[string]struct {
		role jwtRule
		want string
	}{
		"unchanged":              {atLogin, ""},
		"a claim that was kept":  {role("ann", "a", `{"team":"shop"}`), ""},
		"a claim that was lost":  {role("", "a", `{"groups":"ops"}`), "bound_claims.groups"},
		"another claim value":    {role("ann", "a", `{"team":"bank"}`), "bound_claims.team"},
		"another audience":       {role("ann", "b", `{"team":"bank"}`), "bound_audiences"},
		"another subject, first": {role("bob", "b", `{"team":"bank"}`), "bound_subject"},
	} {
		if got := p.brokenBinding(*applicantFor(t, tc.role, kept)); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestReadProof(t *testing.T) {
	t.Parallel()
	withClaims := func(claims string) string {
		v := &verification{config: &jwtConfig{}, token: &jose.Token{Payload: []byte(claims)}}
		v.role = &jwtRule{}
		return string(v.proof())
	}
	valid := withClaims(`{"sub":"ann"}`)

	for name, tc := range map[string]struct {
		stored string
		want   bool
	}{
		"valid":                      {valid, true},
		"a field of a later release": {`{"later":1,` + valid[1:], true},
		"truncated":                  {valid[:len(valid)-1], false},
		"claims that are no object":  {withClaims(`[]`), false},
	} {
		if _, _, got := readProof([]byte(tc.stored)); got != tc.want {
			t.Errorf("%s: readable = %t, want %t", name, got, tc.want)
		}
	}
}

func TestEndsRenewals(t *testing.T) {
	t.Parallel()
	for reason, want := range map[jose.Reason]bool{
		jose.ReasonNone:           false,
		jose.ReasonRevoked:        true,
		jose.ReasonKeyCompromised: true,
		jose.ReasonExpired:        false,
		jose.ReasonReplayed:       false,
		jose.ReasonUnknownKey:     false,
		jose.ReasonBadProof:       false,
	} {
		if got := endsRenewals(reason); got != want {
			t.Errorf("%q: got %t, want %t", reason, got, want)
		}
	}
}

func TestAlgorithmAccepted(t *testing.T) {
	t.Parallel()
	p := proof{Signer: signer{Alg: "EdDSA"}}
	for algs, want := range map[string]bool{"": true, "RS256 EdDSA": true, "Ed25519": true, "RS256": false} {
		if got := p.algorithmAccepted(&jwtConfig{Algs: strings.Fields(algs)}); got != want {
			t.Errorf("jwt_supported_algs %q: got %t, want %t", algs, got, want)
		}
	}
}

func TestKeySourcesChanged(t *testing.T) {
	t.Parallel()
	pair := func(issuer string, version int) authstate.JWKSSource {
		return authstate.JWKSSource{Issuer: issuer, URL: fmt.Sprintf("https://%s/keys%d", issuer, version)}
	}
	p := proof{Keys: digestOf([]string{pair("a", 1).URL})}

	for name, tc := range map[string]struct {
		jwks []authstate.JWKSSource
		want bool
	}{
		"unchanged":                {[]authstate.JWKSSource{pair("a", 1)}, false},
		"another issuer was added": {[]authstate.JWKSSource{pair("b", 1), pair("a", 1)}, false},
		"another URL":              {[]authstate.JWKSSource{pair("a", 2)}, true},
	} {
		if got := p.keySourcesChanged(&jwtConfig{JWKS: tc.jwks}, "a"); got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}
