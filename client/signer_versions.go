package client

import (
	"slices"
	"strconv"

	"github.com/signet-kms/signet/client/wire"
)

// Signers returns a [Signer] for each version of a key that you have already read, oldest first. It makes no request.
// It omits versions without a key pair, and returns nothing for a derived key. Whether a version's state allows
// signing is decided by the server, at each signature.
func (t Transit) Signers(key wire.KeyData) (signers []*Signer) {
	for number, entry := range key.Keys {
		version, _ := strconv.Atoi(number)
		public, err := parsePublicKey(key.FullType(), entry.PublicKey)
		if err == nil && version > 0 && !entry.PublicOnly && !key.Derived {
			signers = append(signers, &Signer{
				transit: t, key: key.Name, version: version, kid: entry.KID, public: public, timeout: t.c.timeout,
				needsApproval: key.ApprovalRule != nil,
			})
		}
	}
	slices.SortFunc(signers, func(a, b *Signer) int { return a.version - b.version })
	return signers
}
