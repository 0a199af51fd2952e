package jwt_test

import (
	"errors"
	"reflect"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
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

// A node that does not know a member cannot sign with the profile, so nothing may store the member
// before the cluster has its level.
func TestAProfileMemberNeedsItsFeatureLevel(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	const path, allowed = "jwt/issuers/acme/profiles/access", `{"claims":{"allowed":["role"]}}`
	write := func(definition string) error {
		_, err := n.JWT.WriteProfile(t.Context(), n.RootCall(path), "acme", "access", []byte(definition))
		return err
	}
	update := func(changes string) error {
		_, err := n.JWT.UpdateProfile(t.Context(), n.RootCall(path), "acme", "access", []byte(changes), nil)
		return err
	}
	n.JWT.SetMemberLevel("claims.allowed", state.Level+1)
	for name, store := range map[string]func(string) error{"write": write, "update": update} {
		before := n.Core.Replica.View().Profile("acme", "access")
		if err := store(allowed); !errors.Is(err, errs.ClusterLevel) || n.Core.Replica.View().Profile("acme", "access") != before {
			t.Errorf("%s with a member above the cluster's level: %v", name, err)
		}
		n.Succeeds(store(`{"ttl":60}`))
	}
	n.JWT.SetMemberLevel("claims.allowed", state.Level)
	n.Succeeds(write(allowed))
	n.Succeeds(update(allowed))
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
