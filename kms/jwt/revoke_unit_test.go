package jwt

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/jose"
)

// What a token says of active and token_type is not repeated, however it is spelled.
func TestATokenDoesNotSpeakForTheServer(t *testing.T) {
	const own = `{"active":true,"token_type":"Bearer"`
	for claims, want := range map[string]string{
		`{"sub":"a"}`:                              own + `,"exp":5,"sub":"a"}`,
		`{"active":false,"sub":"a"}`:               own + `,"exp":5,"sub":"a"}`,
		`{"sub":"a","\u0061ctive":false}`:          own + `,"exp":5,"sub":"a"}`,
		`{"token_type":"N_A","n":1.0}`:             own + `,"exp":5,"n":1.0}`,
		`{"token\u005ftype":"x","o":{"active":1}}`: own + `,"exp":5,"o":{"active":1}}`,
		`{"scope":["r","w"],"iat":1.5,"nbf":1e0}`:  own + `,"scope":"r w","exp":5,"iat":1,"nbf":1}`,
		`{"scp":["r","w"]}`:                        own + `,"scope":"r w","exp":5,"scp":["r","w"]}`,
	} {
		parsed, err := jose.ParseClaims([]byte(`{ "exp" : 5,` + claims[1:]))
		if err != nil {
			t.Fatal(err)
		}
		if got := string(introspection(parsed)); got != want {
			t.Errorf("%s: %s", claims, got)
		}
	}
}

// What may be a secret in the wrong place is not repeated.
func TestQuoteTargetHidesSecrets(t *testing.T) {
	for value, shown := range map[string]bool{
		"api://orders": true, "orders:read": true, "https://api.example.com/a/long/path/of/it": true,
		"sgt.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA":                         false,
		"https://user:" + "secret-password@api.example.com":                       false,
		"https://api.example.com/?token=0123456789abcdef":                         false,
		"https://api.example.com/sgt.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA": false,
		"eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJ1c2VyOjEifQ.AAAA":                        false,
		"api://" + strings.Repeat("a", 200):                                       false,
	} {
		if got := quoteTarget(value); strings.Contains(got, value) != shown {
			t.Errorf("%s is shown as %s", value, got)
		}
	}
	if got := quoteTarget("api://\x1b[2J"); strings.Contains(got, "\x1b") {
		t.Errorf("%q moves the cursor", got)
	}
}
