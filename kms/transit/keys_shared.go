package transit

import (
	"fmt"
	"slices"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// SharedKey is a private key or HMAC secret that was imported both as a transit key and into an issuer, so that
// transit can sign the issuer's tokens without a profile. Neither list is empty.
type SharedKey struct {
	Keys    []*keystate.KeyVersion // versions of transit keys
	Issuers []*keystate.KeyVersion // versions of issuers' keys
}

// SharedKeys returns the shared keys of all mounts. It includes pending and suspended versions, so that activating a
// version never adds to the result. It leaves out deleted keys and issuers.
func SharedKeys(st *state.State) []*SharedKey {
	var all []*SharedKey
	byMaterial := map[string]*SharedKey{}
	for _, issuer := range st.IssuerTree.Values(nil) {
		if issuer.Deleted != 0 {
			continue
		}
		for _, v := range st.VersionsOf(issuer.Mount, issuer.Name) {
			if !isUsableImport(v) {
				continue
			}

			id := materialID(v)
			if byMaterial[id] == nil {
				byMaterial[id] = &SharedKey{}
				all = append(all, byMaterial[id])
			}
			byMaterial[id].Issuers = append(byMaterial[id].Issuers, v)
		}
	}
	if len(all) == 0 {
		return nil
	}

	st.Keys(func(k *keystate.Key) {
		// A derived key signs only with the keys that it derives.
		if k.Issuer != "" || k.Deleted != 0 || k.Derived {
			return
		}
		st.EachVersion(k, func(v *keystate.KeyVersion) {
			// A retired version never signs again. It counts for an issuer, which still accepts its tokens.
			if !isUsableImport(v) || v.Retired != 0 {
				return
			}
			if shared := byMaterial[materialID(v)]; shared != nil {
				shared.Keys = append(shared.Keys, v)
			}
		})
	})
	return slices.DeleteFunc(all, func(shared *SharedKey) bool { return len(shared.Keys) == 0 })
}

// isUsableImport reports whether v has an imported private key that can be recognized and isn't compromised.
func isUsableImport(v *keystate.KeyVersion) bool {
	return v.Imported && len(v.Sealed) != 0 && v.State != keystate.Compromised && materialID(v) != ""
}

// Involves reports whether the named key or issuer has a copy. The mount is a UUID. An empty mount or name matches all.
func (s *SharedKey) Involves(mount, name string) bool {
	matches := func(v *keystate.KeyVersion) bool {
		return (mount == "" || v.Mount == mount) && (name == "" || v.Name == name)
	}
	return slices.ContainsFunc(s.Keys, matches) || slices.ContainsFunc(s.Issuers, matches)
}

// WarnIfShared warns if the named key or issuer has a shared key. Call it after any write that imports a private key
// or brings one back.
func WarnIfShared(c *node.Call, mount, name string) {
	c.Warn(SharedKeyWarnings(c, c.View.State, mount, name)...)
}

// SharedKeyWarnings describes the shared keys in st that involve the mount and name; see [SharedKey.Involves].
func SharedKeyWarnings(c *node.Call, st *state.State, mount, name string) []string {
	var warnings []string
	for _, shared := range SharedKeys(st) {
		if !shared.Involves(mount, name) {
			continue
		}
		if len(warnings) == errs.MaxNamed {
			return append(warnings, "more transit keys and issuers share a private key; see 'signet audit report'")
		}

		defaultMount := shared.Issuers[0].Mount
		warnings = append(warnings, fmt.Sprintf("a transit key (%s) and an issuer (%s) have the same private key, "+
			"so anyone who can sign with the transit key can create tokens that the issuer's profiles don't allow; "+
			"when you no longer need the transit version, run 'signet key state NAME VERSION retired'",
			nameCopies(c, st, shared.Keys, defaultMount), nameCopies(c, st, shared.Issuers, defaultMount)))
	}
	return warnings
}
