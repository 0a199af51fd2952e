package keystate

import (
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Claims tells which version owns a device key. A claim is a permanent entry in the revocation table, so it outlives
// its version, and snapshots, tombstones, and both kinds of restore carry it.
type Claims struct {
	Keys    *Table
	Entries *revocation.Table
	Secret  revocation.Key // the revocation key of the whole cluster
}

// Claims returns the current claims. The result is valid until the next change.
func (tx *Txn) Claims() *Claims {
	return &Claims{Keys: tx.Table, Entries: tx.Revocations.Table(), Secret: tx.RevocationKey("")}
}

// Claim makes the device version v the permanent owner of its key.
func (tx *Txn) Claim(v *KeyVersion) {
	id := tx.Claims().id(v.Public, v)
	tx.Revocations.Put(&id, revocation.Forever, revocation.MarkRevoked)
}

func (c *Claims) id(public []byte, owner *KeyVersion) revocation.ID {
	return c.Secret.Claim(public, string(AppendVersionPath(nil, owner.Mount, owner.Name, owner.Number)))
}

// CheckOwner decides whether v may have its private key. One device key has one owner, because a second name could sign
// without the first one's profiles or approval rule (invariant 13). Versions without a private key neither need a claim
// nor block one, since anyone can import a public key. Errors: ErrKeyClaimed, ErrKeyInSoftware.
func (c *Claims) CheckOwner(v *KeyVersion) error {
	if !v.hasImportedKeyPair() {
		return nil
	}

	own, other := c.Entries.Claimants(c.id(v.Public, v))
	replacesDevice := own && v.Device == nil
	if other || replacesDevice {
		return stateerr.ErrKeyClaimed
	}

	if v.Device != nil && c.hasSoftwareCopy(v) {
		return stateerr.ErrKeyInSoftware
	}
	return nil
}

func (c *Claims) hasSoftwareCopy(v *KeyVersion) (found bool) {
	btree.Walk(c.Keys.VersionTree.Root(), func(_ []byte, o *KeyVersion) bool {
		found = o.Device == nil && len(o.Sealed) != 0 && v.SameKey(o)
		return found
	})
	return found
}

// InSoftware returns the claims that the imported software keys would have if they were device keys.
func (c *Claims) InSoftware() *revocation.Table {
	claims := revocation.NewTxn(revocation.NewTable())
	for _, v := range btree.Values(c.Keys.VersionTree, nil) {
		if v.Device == nil && v.hasImportedKeyPair() {
			id := c.id(v.Public, v)
			claims.Put(&id, revocation.Forever, revocation.MarkRevoked)
		}
	}
	return claims.Commit()
}

func (v *KeyVersion) hasImportedKeyPair() bool {
	return v.Imported && len(v.Sealed) != 0 && len(v.Public) != 0
}

// LostAdoption returns the placeholder of the named key's lost version that owns the given public key, or nil.
func (c *Claims) LostAdoption(mount, name string, public []byte) *KeyVersion {
	versions := c.Keys.VersionsOf(mount, name)
	if lost := c.Keys.LostKey(mount, name); lost != nil {
		for i := range lost.Versions {
			versions = append(versions, &lost.Versions[i])
		}
	}

	for _, v := range versions {
		if !v.IsLost() {
			continue
		}
		if own, _ := c.Entries.Claimants(c.id(public, v)); own {
			return v
		}
	}
	return nil
}

// Readopts returns the placeholder that v fills by adopting a lost device key again, or nil. The name, the number, and
// the kid must all be the recorded ones.
func (c *Claims) Readopts(v *KeyVersion) *KeyVersion {
	if v.Device == nil {
		return nil
	}

	lost := c.LostAdoption(v.Mount, v.Name, v.Public)
	if lost == nil || lost.Number != v.Number || lost.LostKID != v.KID {
		return nil
	}
	return lost
}

// CheckAdoption is CheckOwner for a command that adopts a device key. Even the owner can't adopt a key a second time,
// unless its version was lost.
func (c *Claims) CheckAdoption(v *KeyVersion) error {
	own, _ := c.Entries.Claimants(c.id(v.Public, v))
	if own && c.Readopts(v) == nil {
		return stateerr.ErrKeyClaimed
	}
	return c.CheckOwner(v)
}
