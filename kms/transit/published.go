package transit

import (
	"slices"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// Published reports whether v's public key may be offered for verification. Every JWKS, plain read, and export asks
// this function, and the SDK applies the same rule (invariant 11: a destroyed or compromised version stays that way).
func Published(k *keystate.Key, v *keystate.KeyVersion) bool {
	return v.Type.Asymmetric() && wire.IsPublished(string(v.State), int(v.Number), int(k.MinDecryption))
}

// keepPublished removes the versions that aren't published from key. It also makes the request fail if one of the
// remaining versions is no longer published when the response is ready.
func keepPublished(c *node.Call, key KeyInfo) KeyInfo {
	key.Versions = slices.DeleteFunc(key.Versions, func(v *keystate.KeyVersion) bool { return !Published(key.Key, v) })

	c.Require(func(now *node.Call) error {
		k := now.View.Key(key.Mount, key.Name)
		for _, shown := range key.Versions {
			v := now.View.Version(key.Mount, key.Name, shown.Number)
			gone := k == nil || k.Deleted != 0 || v == nil
			if gone || !Published(k, v) {
				return errs.ChangedMeanwhile("key", key.Name)
			}
		}
		return nil
	})
	return key
}
