package state

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
)

func configWithPair(caOmitted bool) *authstate.PutExternalConfig {
	c := externalConfig("https://ci.example")
	c.Config.JWT.JWKS = []authstate.JWKSSource{{URL: "https://ci.example/keys", CAOmitted: caOmitted}}
	c.EndUnproven = true
	return c
}

func TestOmittedCAIsDroppedDuringAnUpgrade(t *testing.T) {
	t.Parallel()
	c := configWithPair(true)
	if diff := cmp.Diff(Command(configWithPair(false)), At(c, feature.OmittedJWKSCA-1)); diff != "" {
		t.Errorf("downgraded command (-want +got):\n%s", diff)
	}
	if got := LevelOf(c); got != feature.OmittedJWKSCA {
		t.Errorf("the original needs level %d, want %d", got, feature.OmittedJWKSCA)
	}
}

func TestOmittedCALeavesLoginTrustUnchanged(t *testing.T) {
	t.Parallel()
	want := authstate.LoginTrust(configWithPair(false).Config.JWT, nil)
	if got := authstate.LoginTrust(configWithPair(true).Config.JWT, nil); got != want {
		t.Errorf("LoginTrust = %s, want %s", got, want)
	}
}
