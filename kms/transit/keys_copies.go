package transit

import (
	"fmt"
	"strings"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// WarnOfCopies warns if the key material of a compromised version was also imported elsewhere.
// Those copies are not disabled automatically, because the caller may lack permission to change
// them. The warning names only keys that the caller may read, and counts the rest.
func WarnOfCopies(c *node.Call, compromised *keystate.KeyVersion) {
	if compromised == nil || !compromised.Imported {
		return
	}
	var copies []string
	unnamed := 0
	c.View.Keys(func(k *keystate.Key) {
		c.View.EachVersion(k, func(v *keystate.KeyVersion) {
			if v == compromised || !v.SameKey(compromised) || !v.State.MayBecome(keystate.Compromised) {
				return
			}
			if label, path := nameCopy(c, k, compromised.Mount); c.Caller.Allow(path, policy.Read) {
				copies = append(copies, fmt.Sprintf("version %d of the %s", v.Number, label))
			} else {
				unnamed++
			}
		})
	})
	if more := len(copies) - errs.MaxNamed; more > 0 {
		copies = append(copies[:errs.MaxNamed], fmt.Sprintf("%d more", more))
	}
	if unnamed > 0 {
		copies = append(copies, fmt.Sprintf("%d that you may not read", unnamed))
	}
	if len(copies) > 0 {
		c.Warn("other imports of the same key stay usable until they are marked compromised too: " + strings.Join(copies, ", "))
	}
}

// nameCopy returns k's name in a message about a key of the given mount, and the policy path at
// which k is read.
func nameCopy(c *node.Call, k *keystate.Key, mount string) (label, path string) {
	if k.Issuer != "" {
		return "issuer " + k.Name, "jwt/issuers/" + k.Name
	}
	at := MountPath(c.View, k)
	if label = "key " + k.Name; k.Mount != mount {
		label += " on the mount " + at
	}
	return label, at + "/keys/" + k.Name
}
