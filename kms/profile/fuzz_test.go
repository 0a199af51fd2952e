package profile

import (
	"errors"
	"testing"

	"github.com/go-json-experiment/json/jsontext"
)

// FuzzBuild builds tokens from arbitrary claims, subjects and scopes under one profile, and checks
// them against the reference implementation.
func FuzzBuild(f *testing.F) {
	for _, claims := range []string{
		``, `{}`, `{"role":"clerk"}`, `{"sub":"x"}`, `{"\u0073ub":"x"}`, `{"role":1,"Role":2}`, `{"a":{"b":[1e400,-0]}}`, `{"a":1,"a":2}`, `{"a":"\ud800"}`,
		`{"a":1}}`, `{"rôle":1}`, ` { "x" : 9007199254740993 , "y" : [ ] } `, `{"role":"{{application.name}}"}`, `{"":1}`, `{"a\u0000":1}`, `{"x":1e999999999}`,
	} {
		f.Add(claims, "user:1", "r")
	}
	f.Add(`{}`, "user:1\n", "r  w")
	f.Add(`{}`, `"`, "r r")
	p := &Profile{Subject: "^user:", Scopes: []string{"r", "w"}, Claims: ClaimRules{
		Forced: Forced{"tenant": jsontext.Value(`"{{application.metadata.tenant}}"`)}, Forbidden: []string{"admin"}, Schema: jsontext.Value(oddSchema),
	}}
	strict := *p
	strict.Claims.Allowed = []string{"role", "rôle", "x", "y"}
	f.Fuzz(func(t *testing.T, claims, sub, scope string) {
		for _, p := range []*Profile{p, &strict} {
			q := &Request{Subject: sub, Audience: []string{"a"}, Scope: scope, Claims: []byte(claims)}
			got, err := rules(t, p).Build(q, facts())
			if err != nil {
				var refused *ClaimError
				if !errors.As(err, &refused) || plainOneLine(err.Error()) != nil {
					t.Fatalf("%q", err)
				}
				continue
			}
			if err := refCheck(p, q, facts(), got); err != nil {
				t.Fatalf("%v\n%s", err, got.Payload)
			}
			if err := acceptsItself(got, facts()); err != nil {
				t.Fatalf("%v\n%s", err, got.Payload)
			}
		}
	})
}

// FuzzCompileProfile compiles arbitrary profiles. For each valid one, it builds a token and checks
// that the profile's JSON is canonical.
func FuzzCompileProfile(f *testing.F) {
	for _, text := range []string{
		`{}`, wholeProfile, `{"claims":{"allowed":[]}}`, `{"claims":{"forced":{"a":"{{application.name}}"}}}`, `{"subject":"(a|b)*c{3}"}`,
		`{"claims":{"schema":{"$ref":"#/$defs/a","$defs":{"a":{"items":{"$ref":"#"}}}}}}`, `{"claims":{"schema":` + laughs(3) + `}}`,
		`{"claims":{"schema":{"not":{"patternProperties":{"^a":{"multipleOf":0.1,"format":"uuid"}}},"if":true,"then":{"contains":{"const":1}}}}}`,
		`{"claims":{"schema":{"unevaluatedProperties":false,"dependentSchemas":{"a":{"minProperties":1}},"dependentRequired":{"a":["b"]}}}}`,
		`{"claims":{"schema":{"propertyNames":{"pattern":"x"},"prefixItems":[true],"minContains":1,"uniqueItems":true}}}`,
	} {
		f.Add([]byte(text), []byte(`{"role":"clerk","a":[1,{"b":"x"}],"n":1e300}`))
	}
	f.Fuzz(func(t *testing.T, text, claims []byte) {
		p, err := Parse(text)
		if err != nil {
			return
		}
		first, err := p.Canonical()
		if err != nil {
			t.Fatal(err)
		}
		again, err := Parse(first)
		if err != nil {
			t.Fatal(err)
		}
		if second, err := again.Canonical(); err != nil || string(first) != string(second) {
			t.Fatalf("%v\n%s\n%s", err, first, second)
		}
		r, err := p.Compile()
		if err != nil {
			var fault *Error
			if !errors.As(err, &fault) || plainOneLine(err.Error()) != nil {
				t.Fatalf("%q", err)
			}
			return
		}
		got, err := r.Build(&Request{Subject: "user:1", Claims: claims}, facts())
		if err != nil {
			var refused *ClaimError
			if !errors.As(err, &refused) || plainOneLine(err.Error()) != nil {
				t.Fatalf("%q", err)
			}
			return
		}
		if err := acceptsItself(got, facts()); err != nil {
			t.Fatalf("%v\n%s", err, got.Payload)
		}
	})
}
