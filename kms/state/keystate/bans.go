package keystate

import (
	"crypto/sha256"
	"slices"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// BanKey prevents a compromised key from being imported again under any kid or name, since an
// attacker could still sign with it. A symmetric key is identified by its fingerprint, if it has
// one.
func (tx *Txn) BanKey(v *KeyVersion) {
	if tx.AtLevel(feature.KeyBans) && len(v.Identity()) != 0 {
		scope := ""
		if v.Imported && v.PublicOnly() { // anybody can import a public key, so its ban holds only on its mount
			scope = v.Mount
		}
		id := tx.compromisedKeyID(v, scope)
		tx.Revocations.Put(&id, revocation.Forever, revocation.MarkRevoked)
	}
}

// ReportLeak marks a destroyed version of a transit key as compromised, and bans its key. The version stays destroyed.
// The caller must have checked [KeyVersion.MayReportLeak].
func (tx *Txn) ReportLeak(v *KeyVersion) {
	leaked := *v
	leaked.Compromised = tx.Time
	tx.PutVersion(&leaked)

	// A destroyed version doesn't show whether it had a private key, so an import is banned as a public key would be.
	scope := ""
	if v.Imported && v.Device == nil && len(v.Fingerprint) == 0 {
		scope = v.Mount
	}
	if len(v.Identity()) != 0 {
		id := tx.compromisedKeyID(v, scope)
		tx.Revocations.Put(&id, revocation.Forever, revocation.MarkRevoked)
	}
}

// BanCompromisedKeys bans the key of every compromised version from being imported again. It is needed because clusters
// below feature level 2 recorded no ban when a version was compromised. Do not call it for a state at or above
// feature.AllCompromisedKeysBanned, where a destroyed version may have had only a public key.
func (tx *Txn) BanCompromisedKeys(versions *btree.Node[*KeyVersion]) {
	btree.Walk(versions, func(_ []byte, v *KeyVersion) bool {
		if v.Compromised != 0 {
			tx.BanKey(v)
		}
		return false
	})
}

func (tx *Txn) compromisedKeyID(v *KeyVersion, mount string) revocation.ID {
	return CompromisedKeyID(tx.RevocationKey(""), mount, v.Identity())
}

// CompromisedKeyID returns the ID of the entry that BanKey stores for a key. all is the revocation key of the whole
// cluster, and mount is empty unless the ban holds on only one mount.
func CompromisedKeyID(all revocation.Key, mount string, identity []byte) revocation.ID {
	sum := sha256.Sum256(append([]byte(mount), identity...))
	return all.Banned(string(sum[:]))
}

// KeyBanned reports whether v is an import of a key banned by BanKey.
func (tx *Txn) KeyBanned(v *KeyVersion) bool { return tx.bannedIn(tx.Revocations.Table(), v) }

func (tx *Txn) bannedIn(bans *revocation.Table, v *KeyVersion) bool {
	if !v.Imported {
		return false
	}

	scopes := []string{""}
	if v.Device == nil { // a mount's bans come from public-only imports, which must not block an adoption
		scopes = append(scopes, v.Mount)
	}
	return slices.ContainsFunc(scopes, func(scope string) bool {
		id := tx.compromisedKeyID(v, scope)
		_, _, found := bans.Get(&id)
		return found
	})
}
