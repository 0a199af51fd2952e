package jwt

import (
	"testing"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// Introspection drops a token's own active and token_type claims, even with escaped names.
func TestIntrospectionDropsReservedClaims(t *testing.T) {
	t.Parallel()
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

func TestMayIntrospect(t *testing.T) {
	t.Parallel()
	view, apply := issuerState(t, 300)
	for name, tc := range map[string]struct {
		metadata map[string]string
		want     bool
	}{
		"unrestricted": {nil, true},
		"listed":       {map[string]string{AudienceMetadata: "x orders"}, true},
		"not-listed":   {map[string]string{AudienceMetadata: "x order"}, false},
		"empty-list":   {map[string]string{AudienceMetadata: " "}, false},
	} {
		apply(&authstate.PutApplication{Application: authstate.Application{Name: name, Metadata: tc.metadata}})
		c := &node.Call{View: view}
		c.Caller.Application = name

		if got := mayIntrospect(c, &jose.Claims{Audience: []string{"orders"}}); got != tc.want {
			t.Errorf("%s: mayIntrospect = %t, want %t", name, got, tc.want)
		}
	}
}
