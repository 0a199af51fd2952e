package approval

import (
	"cmp"
	"slices"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// ForbidsCopy reports whether v has the private key of another key that has a rule. It looks up that key in keys.
// Such a copy could sign without approval (invariant 13).
func (t *Table) ForbidsCopy(v *keystate.KeyVersion, keys *keystate.Table) bool {
	return slices.ContainsFunc(t.Rules(), func(r *KeyRule) bool { return isCopy(v, keys, r.Mount, r.Key) })
}

// hasCopy reports whether another key can sign with the private key of one of k's versions. A lost copy doesn't count,
// because a restore withholds it.
func (tx *Txn) hasCopy(k *keystate.Key) (found bool) {
	btree.Walk(tx.keys.VersionTree.Root(), func(_ []byte, v *keystate.KeyVersion) bool {
		found = isCopy(v, tx.keys.Table, k.Mount, k.Name)
		return found
	})
	return found
}

// isCopy reports whether v has a private key of the named transit key, under another name.
func isCopy(v *keystate.KeyVersion, keys *keystate.Table, mount, name string) bool {
	importedPrivateKey := v.Imported && len(v.Sealed) != 0
	sameName := v.Mount == mount && v.Name == name
	if !importedPrivateKey || sameName {
		return false
	}

	// A lost version has only its kid, which for a transit key is the thumbprint. v.KID won't do, because whoever
	// imports an issuer's key can choose it.
	kid, err := jose.Thumbprint(v.Public)
	same := func(o *keystate.KeyVersion) bool {
		if v.Device != nil && o.PublicOnly() { // otherwise, anyone who knows the public key could block an adoption
			return false
		}

		sameKID := err == nil && kid == cmp.Or(o.KID, o.LostKID)
		return v.SameKey(o) || sameKID
	}

	versions := keys.VersionsOf(mount, name)
	if t := keys.Tombstone(mount, name); t != nil && t.Lost != nil { // even if a new key has taken the name
		for i := range t.Lost.Versions {
			versions = append(versions, &t.Lost.Versions[i])
		}
	}
	return slices.ContainsFunc(versions, same)
}
