package profile

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/jose"
)

// outboundRules compiles a definition as an outbound issuer's.
func outboundRules(definition string) (*Rules, error) {
	p, err := Parse([]byte(definition))
	if err == nil {
		err = p.ForIssuer(true)
	}
	if err != nil {
		return nil, err
	}
	return p.Compile()
}

func mustOutbound(t *testing.T, definition string) *Rules {
	t.Helper()
	r, err := outboundRules(definition)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestOutboundClaims(t *testing.T) {
	t.Parallel()
	const (
		bare   = `"omit":["client_id","iat","nbf","jti"]`
		listed = `{` + bare + `,"scope_format":"list","scopes":["GET /a?b=c,d","GET /e"]}`
	)
	for _, c := range []struct {
		profile, iss string
		q            Request
		want         string // the payload, or a part of the refusal and its hint
	}{
		{`{}`, "7", Request{}, `{"iss":"7"` + tail + `}`},
		{`{` + bare + `}`, "", Request{}, `{"exp":1790000900}`},
		{`{"backdate":60,"omit":["client_id","jti"]}`, "7", Request{}, `{"iss":"7","iat":1789999940,"nbf":1789999940,"exp":1790000900}`},
		{`{"backdate":60,"max_nbf":9,"omit":["client_id","jti"]}`, "", Request{NotBefore: 9}, `{"iat":1789999940,"nbf":1790000009,"exp":1790000909}`},
		{`{"typ":"at+jwt"}`, "7", Request{}, "sub: is required in an access token"},
		{`{"claims":{"required":["iss"]}}`, "", Request{}, "iss: is required"},
		{listed, "", Request{}, `{"exp":1790000900}`},
		{listed, "", Request{ScopeList: []string{"GET /e", "GET /a?b=c,d"}}, `{"scope":["GET /e","GET /a?b=c,d"],"exp":1790000900}`},
		{listed, "", Request{Scope: "GET /e"}, `{"scope":["GET /e"],"exp":1790000900}`},
		{listed, "", Request{Scope: "GET /e GET /a?b=c,d"}, "send scopes as a JSON list"},
		{listed, "", Request{ScopeList: []string{}}, "must be 1 to 256 scopes"},
		{listed, "", Request{ScopeList: make([]string, 257)}, "must be 1 to 256 scopes"},
		{listed, "", Request{ScopeList: []string{"get /e"}}, "differs only in upper and lower case"},
		{listed, "", Request{ScopeList: []string{"GET /e", "GET /e"}}, "has a scope twice"},
	} {
		f := facts()
		f.Issuer, f.Outbound = c.iss, true
		issued, err := mustOutbound(t, c.profile).Build(&c.q, f)
		if refusal, ok := err.(*ClaimError); ok {
			if !strings.Contains(refusal.Error()+"; "+refusal.Hint, c.want) {
				t.Errorf("%s, %+v: %v; %s", c.profile, c.q, refusal, refusal.Hint)
			}
		} else if err != nil {
			t.Errorf("%s, %+v: %v", c.profile, c.q, err)
		} else if string(issued.Payload) != c.want {
			t.Errorf("%s, %+v: %s", c.profile, c.q, issued.Payload)
		}
	}
}

func TestCallersCannotSetWhatIsLeftOut(t *testing.T) {
	t.Parallel()
	r, f := mustOutbound(t, `{"omit":["client_id","iat","nbf","jti"]}`), facts()
	f.Issuer, f.Outbound = "", true
	for _, claim := range []string{"iss", "client_id", "iat", "nbf", "jti"} {
		for how, name := range spellings(claim) {
			if issued, err := r.Build(&Request{Claims: []byte(`{"` + name + `":1}`)}, f); err == nil {
				t.Errorf("%s, %s: %s", claim, how, issued.Payload)
			}
		}
	}
}

func TestOutboundHeader(t *testing.T) {
	t.Parallel()
	chain := [][]byte{[]byte("abc"), {0xff, 0xff}} // FIPS 180 has the digests of abc
	for definition, want := range map[string]string{
		`{}`:                     `{"alg":"ES256","kid":"k","typ":"JWT"}`,
		`{"omit":["kid","typ"]}`: `{"alg":"ES256"}`,
		`{"omit":["typ"],"header":{"z":[1.0, true],"a":true}}`:                    `{"alg":"ES256","kid":"k","a":true,"z":[1.0,true]}`,
		`{"omit":["kid","typ"],"header":{"x5t":true,"x5t#S256":true,"x5c":true}}`: `{"alg":"ES256","x5c":["YWJj","//8="],"x5t":"qZk-NkcGgWq6PiVxeFDCbJzQ2J0","x5t#S256":"ungWv48Bz-pBQUDeXa4iI7ADYaOWF3qctBD_YfIAFa0"}`,
	} {
		r := mustOutbound(t, definition)
		if got := r.Header(jose.ES256, "k", chain).Header().Raw; string(got) != want || (r.NeedsCertificate() != "") != strings.Contains(want, "x5") {
			t.Errorf("%s: %s", definition, got)
		}
	}
}

func TestOutboundProfileRefusals(t *testing.T) {
	t.Parallel()
	for definition, want := range map[string]string{
		`{"omit":["exp"]}`:                                     "every token expires",
		`{"omit":["iss"]}`:                                     "create the issuer without 'issuer'",
		`{"omit":["sub"],"subject":"^a$"}`:                     "omits sub",
		`{"omit":["aud"],"audience":["a"]}`:                    "omits aud",
		`{"omit":["aud"],"typ":"at+jwt"}`:                      "needs both",
		`{"omit":["sub"],"claims":{"required":["sub"]}}`:       "also listed in omit",
		`{"omit":["alg"]}`:                                     "is not one of",
		`{"omit":["jti","jti"]}`:                               "appears twice",
		`{"omit":["jti"],"claims":{"required":["jti"]}}`:       "also listed in omit",
		`{"omit":["jti"],"claims":{"allowed":["jti"]}}`:        "the profile omits it",
		`{"omit":["jti"],"claims":{"forced":{"JTI":"a"}}}`:     "the profile omits it",
		`{"omit":["iat"],"backdate":1}`:                        "omits iat",
		`{"omit":["nbf"],"max_nbf":1}`:                         "would be valid immediately",
		`{"omit":["typ"],"typ":"at+jwt"}`:                      "omits typ",
		`{"backdate":301}`:                                     "5 minutes",
		`{"backdate":-1}`:                                      "5 minutes",
		`{"scope_format":"array"}`:                             "string or list",
		`{"scopes":["GET /a"]}`:                                "scope_format set to list",
		`{"scope_format":"list","scopes":["a\n"]}`:             "control characters",
		`{"format":"opaque"}`:                                  "the third-party API could not read",
		`{"claims":{"per_login":["org"]}}`:                     "has no logins",
		`{"header":{"x5t#s256":true}}`:                         "differs in case",
		`{"header":{"x5t":"true"}}`:                            "without quotes",
		`{"header":{"x5c":false}}`:                             "must be true",
		`{"header":{"a":1,"A":2}}`:                             "appears twice",
		`{"header":{"a":"{{application.name}}"}}`:              "contains a template",
		`{"header":{"a":"` + strings.Repeat("a", 4096) + `"}}`: "4 KiB",
	} {
		if _, err := outboundRules(definition); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.80s: %v", definition, err)
		}
	}
}

func TestOrdinaryIssuersRefuseOutboundMembers(t *testing.T) {
	t.Parallel()
	for _, definition := range []string{`{"omit":["jti"]}`, `{"backdate":1}`, `{"scope_format":"list"}`, `{"header":{"a":1}}`} {
		if err := parsedProfile(t, definition).ForIssuer(false); err == nil || !strings.Contains(err.Error(), "outbound issuers") {
			t.Errorf("%s: %v", definition, err)
		}
	}
	p := parsedProfile(t, `{"omit":[],"backdate":0,"scope_format":"string","header":{},"format":"jwt","claims":{"per_login":[]}}`)
	if stored, _ := p.Canonical(); p.ForIssuer(false) != nil || MemberLevels().Of(stored) != 0 {
		t.Errorf("defaults that are spelled out are not dropped: %s", stored)
	}
}

func TestOutboundWarnings(t *testing.T) {
	t.Parallel()
	for definition, want := range map[string]string{
		`{"scope_format":"list","scopes":["a,b"],"header":{"x5t":true}}`: "",
		`{"header":{"x5t":"abc"}}`:                                       "won't change when the key rotates",
		`{"typ":"at+jwt","omit":["jti"]}`:                                "RFC 9068",
		`{"omit":["jti"],"audit_claims":["jti"]}`:                        "has no effect",
	} {
		if got := strings.Join(mustOutbound(t, definition).Warnings(), "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q", definition, got)
		}
	}
}

// Neither a profile's names nor its values can replace a member of the header, or add one that is refused.
func attackHeaderInjection(t *testing.T) {
	for _, member := range []string{"alg", "kid", "typ", "crit", "b64", "jwk", "jku", "x5u", "enc", "zip"} {
		for how, name := range spellings(member) {
			if _, err := outboundRules(`{"omit":["kid","typ"],"header":{"` + name + `":"none"}}`); err == nil {
				t.Errorf("%s is accepted: %s", member, how)
			}
		}
	}
	for definition, want := range map[string]string{
		`{"header":{"a\":1,\"alg":"none"}}`:    `{"alg":"ES256","kid":"\",\"jku\":\"","typ":"JWT","a\":1,\"alg":"none"}`,
		`{"header":{"a":"\",\"alg\":\"none"}}`: `{"alg":"ES256","kid":"\",\"jku\":\"","typ":"JWT","a":"\",\"alg\":\"none"}`,
	} {
		if got := mustOutbound(t, definition).Header(jose.ES256, `","jku":"`, nil).Header().Raw; string(got) != want {
			t.Errorf("%s: %s", definition, got)
		}
	}
	if _, err := (&Profile{Header: Forced{"a": []byte(`1,"alg":"none"`)}}).Compile(); err == nil {
		t.Error("a value that is more than one is accepted")
	}
}

func TestCallersCannotSetAnOmittedSubOrAud(t *testing.T) {
	t.Parallel()
	r := mustOutbound(t, `{"omit":["sub","aud"]}`)
	if _, err := r.Build(&Request{}, facts()); err != nil {
		t.Error(err)
	}
	for _, q := range []Request{{Subject: "a"}, {Audience: []string{"a"}}, {Claims: []byte(`{"sub":"a"}`)}, {Claims: []byte(`{"AUD":"a"}`)}} {
		if _, err := r.Build(&q, facts()); err == nil || !strings.Contains(err.Error(), "omits it") {
			t.Errorf("%+v: %v", q, err)
		}
	}
}

func TestOmittingSubOrAudNarrows(t *testing.T) {
	t.Parallel()
	const omitted = `{"omit":["jti","sub","aud"]}`
	for _, c := range []struct{ old, next, want string }{
		{`{"omit":["jti"]}`, omitted, ""},
		{`{"omit":["jti"],"subject":"^a$","audience":["a"]}`, omitted, ""},
		{omitted, `{"omit":["jti","aud"]}`, "widens omit"},
		{omitted, `{"omit":["jti","sub"],"audience":["a"]}`, "widens omit"},
	} {
		if got, err := Compare([]byte(c.old), []byte(c.next)); err != nil || got.String() != c.want {
			t.Errorf("%s to %s: %q, %v; want %q", c.old, c.next, got, err, c.want)
		}
	}
}
