package jwt_test

import (
	"reflect"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestARepeatedProfileWriteShowsNoLaterDefinition(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	n.Grant(`path "jwt/issuers/*" { capabilities = ["create"] }`)
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"p"}})
	write := func() wire.ProfileData {
		c := n.Call(token, "POST", "jwt/issuers/acme/profiles/web")
		n.Succeeds(c.Idempotent("key"))
		p, err := n.JWT.WriteProfile(t.Context(), c, "acme", "web", []byte(`{"audience":["a"]}`))
		n.Succeeds(err)
		return p
	}
	first := write()
	n.Profile("acme", "web", `{"claims":{"forced":{"tenant":"private"}}}`)
	if again := write(); !reflect.DeepEqual(again, first) {
		t.Errorf("the retry returned %+v, want %+v", again, first)
	}
}
