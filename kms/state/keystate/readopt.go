package keystate

import (
	"cmp"

	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Readopted returns the device version v with the restrictions of the placeholder that it fills.
func (tx *Txn) Readopted(lost *KeyVersion, v KeyVersion) *KeyVersion {
	v.State = Active
	v.Created = tx.Time
	v.Activated = tx.Time
	return lost.Filled(&v)
}

// MayHaveBeenPending reports whether the readopted version v has to wait for the lead time again. Tombstones don't
// distinguish a pending version from an active one, so verifiers may never have seen it.
func (tx *Txn) MayHaveBeenPending(k *Key, v *KeyVersion) bool {
	return v.Number == k.Latest && v.State == Active && tx.HasSigner(k)
}

// ReopenForReadoption turns the lost key of the readopted version v into a key with the given settings. The caller
// stores that key and v. The other versions stay lost.
func (tx *Txn) ReopenForReadoption(settings Key, v *KeyVersion) *Key {
	lost := &tx.LostKey(v.Mount, v.Name).Key

	k := settings
	k.Created = lost.Created
	k.Latest = lost.Latest
	k.MinAvailable = lost.MinAvailable
	k.MinDecryption = lost.MinDecryption
	k.MinEncryption = lost.MinEncryption
	k.moveToDevice(cmp.Or(lost.DeviceSince, v.Number))
	k.Signer = max(v.Number, k.DeviceSince, k.MinDecryption, k.MinEncryption)

	tx.reopenLost(&k)
	return &k
}

// readopt brings back a lost transit key with one of its device versions.
func (c *CreateKey) readopt(tx *Txn, lost *KeyVersion) error {
	if tx.LostKey(lost.Mount, lost.Name).Key.Issuer != "" {
		return stateerr.ErrKeyBound
	}

	v := tx.Readopted(lost, c.Version)
	k := tx.ReopenForReadoption(c.Key, v)
	tx.PutVersion(v)
	tx.putKeyResult(k)
	return nil
}

// readopt fills a lost device version of the transit key k.
func (c *RotateKey) readopt(tx *Txn, k Key, lost *KeyVersion) error {
	v := tx.Readopted(lost, c.Version)
	if tx.JWTKIDConflict(v) != nil {
		return stateerr.ErrVersionConflict
	}

	switch {
	case k.Lead > 0 && tx.MayHaveBeenPending(&k, v):
		v.MarkPending(tx.Time, stored.Nanos(k.Lead))
	case v.Number >= k.SignerNumber():
		k.Signer = v.Number
		k.NoteActivation(v)
	}

	tx.PutVersion(v)
	tx.putKeyResult(&k)
	return nil
}
