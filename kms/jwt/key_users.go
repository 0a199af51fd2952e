package jwt

import (
	"slices"

	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// IssuersEncryptingWith returns the issuers that may use a transit key to encrypt and decrypt their tokens.
// Their callers need no capability on that key.
func IssuersEncryptingWith(v *replica.View, k *keystate.Key) (names []string) {
	v.Issuers(func(i *issuerstate.Issuer) {
		if i.Deleted != 0 || i.Mount != k.Mount {
			return
		}
		keys, err := viewOf(v, i).decryptionKeys()
		if err != nil || slices.ContainsFunc(keys, func(d decryptionKey) bool { return d.key == k.Name }) {
			names = append(names, i.Name)
		}
	})
	return names
}
