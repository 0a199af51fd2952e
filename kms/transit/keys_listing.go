package transit

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

func listKeysOperation() node.Operation {
	return node.Operation{Name: "transit/keys/list", Need: policy.List}
}

// KeyListing is ListKeys with a wire.KeySummary for each key.
func KeyListing(mount string) node.Listing {
	var m *mounts.Mount
	return node.Listing{
		List: listKeysOperation(),
		Names: func(c *node.Call, after string, limit int) (_ []string, err error) {
			if m, err = FindMount(c, KeyRef{Mount: mount}); err != nil {
				return nil, err
			}
			return c.View.KeyNamesAfter(m.UUID, after, limit), nil
		},
		Describe: func(c *node.Call, name string) any {
			return summarizeKey(c.View.State, c.View.Key(m.UUID, name))
		},
	}
}

// summarizeKey selects the default and the latest version. The latest alone would hide the version
// that is in use while a newer one is pending.
func summarizeKey(st *state.State, k *keystate.Key) KeyInfo {
	out := describeKey(st, k, VersionRange{InUse: true, Only: k.SignerNumber()})
	if k.SignerNumber() != k.Latest {
		out.Versions = append(out.Versions, describeKey(st, k, VersionRange{InUse: true, Only: k.Latest}).Versions...)
	}
	out.withVersionInfo, out.summary = true, true
	if issuer := st.Issuer(k.Issuer); issuer != nil {
		out.issuerPeriod = wire.Int{Value: issuer.Period, Set: true}
	}
	return out
}
