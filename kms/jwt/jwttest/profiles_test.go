package jwttest

import (
	"reflect"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state"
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

func TestProfileMembersFitTheFeatureLevels(t *testing.T) {
	t.Parallel()
	for member, level := range profile.MemberLevels() {
		if level > state.Level {
			t.Errorf("no cluster of this build can store %s: raise state.Level to %d", member, level)
		}
	}
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	_, err := n.JWT.WriteProfile(t.Context(), n.RootCall("jwt/issuers/acme/profiles/web"), "acme", "web", []byte(`{}`))
	n.Succeeds(err)
	if d := n.Core.Replica.View().Profile("acme", "web").Definition; profile.MemberLevels().Of(d) != 0 {
		t.Errorf("no profile could be written during an upgrade: newProfile must not store the default of a new member in %s", d)
	}
}
