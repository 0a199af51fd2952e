//go:build linux || darwin

package jwt

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/issuerstate"
)

// describeStoredProfile is like describeProfile, and adds whether the profile makes ID tokens, which its
// definition alone does not tell.
func describeStoredProfile(c *node.Call, p *issuerstate.Profile) (wire.ProfileData, error) {
	d, err := describeProfile(p)
	if i, missing := FindIssuer(c.View, p.Issuer); missing == nil {
		d.IDTokens, d.NoIDTokens = i.MakesIDTokens(p.Name), i.WhyNoIDTokens(p.Name)
	}
	return d, err
}
