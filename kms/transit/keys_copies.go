package transit

import (
	"fmt"
	"strings"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// WarnOfCopies warns if the key material of a compromised version was also imported elsewhere.
// Those copies are not disabled automatically, because the caller may lack permission to change
// them.
func WarnOfCopies(c *node.Call, compromised *keystate.KeyVersion) {
	if compromised == nil || !compromised.Imported {
		return
	}

	material := materialID(compromised)
	var copies []*keystate.KeyVersion
	c.View.Keys(func(k *keystate.Key) {
		c.View.EachVersion(k, func(v *keystate.KeyVersion) {
			same := v.SameKey(compromised) || (material != "" && materialID(v) == material)
			if same && v != compromised && v.State.MayBecome(keystate.Compromised) {
				copies = append(copies, v)
			}
		})
	})
	if len(copies) > 0 {
		c.Warn("other imports of the same key stay usable until they are marked compromised too: " +
			nameCopies(c, c.View.State, copies, compromised.Mount))
	}
}

// materialID returns a value that all imports of one key have in common, or "" if v has none. An issuer's secret from
// before feature level 12 has only a fingerprint, which equals its SecretSum unless the secret ends with a zero byte.
func materialID(v *keystate.KeyVersion) string {
	if len(v.SecretSum) != 0 {
		return string(v.SecretSum)
	}
	return string(v.Identity())
}

// nameCopies lists versions in a message about a key of the given mount. It names only those that the caller may
// read, and counts the rest.
func nameCopies(c *node.Call, st *state.State, copies []*keystate.KeyVersion, mount string) string {
	var names []string
	for _, v := range copies {
		label, path := nameCopy(st, st.Key(v.Mount, v.Name), mount)
		if c.Caller.Allow(path, policy.Read) {
			names = append(names, fmt.Sprintf("version %d of the %s", v.Number, label))
		}
	}

	unnamed := len(copies) - len(names)
	if more := len(names) - errs.MaxNamed; more > 0 {
		names = append(names[:errs.MaxNamed], fmt.Sprintf("%d more", more))
	}
	if unnamed > 0 {
		names = append(names, fmt.Sprintf("%d that you don't have permission to read", unnamed))
	}
	return strings.Join(names, ", ")
}

// nameCopy returns k's name in a message about a key of the given mount, and the policy path at
// which k is read.
func nameCopy(st *state.State, k *keystate.Key, mount string) (label, path string) {
	if k.Issuer != "" {
		return "issuer " + k.Name, "jwt/issuers/" + k.Name
	}
	at := st.Mounts().Find(k.Mount).Name()
	if label = "key " + k.Name; k.Mount != mount {
		label += " on the mount " + at
	}
	return label, at + "/keys/" + k.Name
}
