package keystate

import (
	"bytes"
	"fmt"
	"math"

	"github.com/signet-kms/signet/kms/state/stateerr"
)

// RestoredEncryptions is the encryption count that a version from a Vault key backup starts with.
// Vault does not count, so this is an allowance. It is below RotateEncryptions, because a rotation
// at the first use would make ciphertexts that Vault cannot read while clients still use both.
const RestoredEncryptions = RotateEncryptions / 2

// KeyBackup is a key from a Vault key backup, with its private keys sealed. Versions runs from
// Key.MinAvailable to Key.Latest. To save room in the log entry, the versions lack Mount, Name and
// Type; Version fills them in.
type KeyBackup struct {
	Key      Key          `codec:"k"`
	Versions []KeyVersion `codec:"v"`
}

// Version returns a complete copy of Versions[i].
func (b *KeyBackup) Version(i int) *KeyVersion {
	v := b.Versions[i]
	v.Mount, v.Name, v.Type = b.Key.Mount, b.Key.Name, b.Key.Type
	return &v
}

// Validate returns a *stateerr.Corruption unless b is a usable transit key with all its versions.
func (b *KeyBackup) Validate() error {
	k := &b.Key
	ok := k.Issuer == "" && k.Deleted == 0 && k.Signer == 0 && k.MinAvailable != 0 && k.Latest < math.MaxUint32 &&
		k.MinAvailable <= k.MinDecryption && k.MinDecryption <= k.Latest && k.MinEncryption <= k.Latest &&
		int64(len(b.Versions)) == int64(k.Latest-k.MinAvailable)+1
	for i := range b.Versions {
		v := &b.Versions[i]
		ok = ok && v.Number == k.MinAvailable+uint32(i) && v.Imported && v.State == Active && len(v.Certificates) <= MaxCertificates
	}
	if !ok {
		return stateerr.Corruptf("a restored key and its versions do not match")
	}
	return nil
}

// Conflict returns why b cannot update the existing key own, or "" if it can. It can if both are
// copies of one key from different times: they have a version in common, and all common versions
// hold the same key. The function argument returns one of own's versions.
func (b *KeyBackup) Conflict(own *Key, version func(number uint32) *KeyVersion) string {
	k := &b.Key
	first, last := max(own.MinAvailable, k.MinAvailable), min(own.Latest, k.Latest)
	switch {
	case own.Type != k.Type:
		return fmt.Sprintf("it has the type %s, but the backup has %s", own.Type, k.Type)
	case own.Derived != k.Derived || own.Convergent != k.Convergent:
		return "it differs from the backup in derivation or convergent encryption"
	case first > last:
		return "it has no version in common with the backup"
	}
	for n := first; n <= last; n++ {
		switch v := version(n); {
		case v != nil && v.IsLost() && v.LostKID == "":
			return fmt.Sprintf("its version %d was lost, and the tombstone file didn't record enough to match it "+
				"with the one in the backup", n)
		case v == nil || !v.restoredFrom(&b.Versions[n-k.MinAvailable]):
			return fmt.Sprintf("its version %d is not the one in the backup", n)
		}
	}
	if latest := version(own.Latest); k.Latest > own.Latest && latest.State == Pending {
		return fmt.Sprintf("its version %d is pending", own.Latest)
	}
	return ""
}

// Unproven returns the change to own that b has no right to make, or "" if there is none. It assumes
// that there is no Conflict. Anyone can put public keys into a backup, so b may add versions or
// certificates, or change settings, only if it has the private key of one of own's versions.
func (b *KeyBackup) Unproven(own *Key, version func(number uint32) *KeyVersion) string {
	certificates := false
	for i := range b.Versions {
		if o, v := &b.Versions[i], version(b.Versions[i].Number); v != nil {
			if len(o.Fingerprint) != 0 {
				return ""
			}
			certificates = certificates || len(v.Certificates) == 0 && len(o.Certificates) != 0
		}
	}
	switch {
	case b.Key.Latest > own.Latest:
		return "add a version"
	case certificates:
		return "add certificates"
	case *b.Updated(own) != *own:
		return "change a setting"
	}
	return ""
}

// LostConflict is Conflict for a lost key, which b then brings back.
func (b *KeyBackup) LostConflict(lost *LostKey) string {
	own := b.Key // the tombstones know no type, but the key material has to match
	own.MinAvailable, own.Latest = lost.Key.MinAvailable, lost.Key.Latest
	if why := b.Conflict(&own, lost.Version); why != "" {
		return why
	}
	if b.Key.Latest > own.Latest && b.Unproven(&own, lost.Version) != "" {
		return "the backup would add a version, but only its public keys match, " +
			"which doesn't prove that it is the same key"
	}
	return ""
}

// restoredFrom reports whether the backup's version o has the key material of v. A public key proves
// that only if v has nothing more, because anyone can put a public key into a backup.
func (v *KeyVersion) restoredFrom(o *KeyVersion) bool {
	if len(v.Fingerprint) != 0 {
		return bytes.Equal(v.Fingerprint, o.Fingerprint)
	}
	if v.IsLost() {
		return v.Imported && v.LostKID == o.KID
	}
	return v.Imported && v.PublicOnly() && bytes.Equal(v.Public, o.Public)
}

// Updated returns own's settings after an update from b. As in MergeSettings, the more restrictive
// setting wins. The rotation period stays own's, unless b forbids rotation: an operator turns it off on
// one side, so that the two copies do not fork.
func (b *KeyBackup) Updated(own *Key) *Key {
	k, o := *own, b.Key
	if o.Latest > k.Latest {
		k.Latest, k.Signer, k.Imported, k.ImportRotation, k.KeySize = o.Latest, 0, o.Imported, o.ImportRotation, o.KeySize
	}
	o.AutoRotate, o.Lead, o.Labels = own.AutoRotate, own.Lead, own.Labels // Vault has no lead time and no labels
	o.LatestIsSigning = own.LatestIsSigning
	if k.Imported && !k.ImportRotation {
		o.AutoRotate = 0
	}
	k.MergeSettings(own, &o)
	return &k
}
