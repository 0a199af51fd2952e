package kms

import (
	"reflect"
	"testing"
)

func TestARepeatedProfileWriteShowsNoLaterDefinition(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.issuer("acme", "", `{}`)
	n.grant(`path "jwt/issuers/*" { capabilities = ["create"] }`)
	token, _ := n.token(TokenRequest{Policies: []string{"p"}})
	write := func() ProfileInfo {
		c := n.call(token, "POST", "jwt/issuers/acme/profiles/web")
		n.succeeds(c.Idempotent("key"))
		p, err := n.WriteProfile(t.Context(), c, "acme", "web", []byte(`{"audience":["a"]}`))
		n.succeeds(err)
		return p
	}
	first := write()
	n.profile("acme", "web", `{"claims":{"forced":{"tenant":"private"}}}`)
	if again := write(); !reflect.DeepEqual(again, first) {
		t.Errorf("the repeat is answered with %s of %d, want %s of %d", again.Definition, again.Updated, first.Definition, first.Updated)
	}
}
