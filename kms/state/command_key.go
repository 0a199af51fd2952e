package state

import (
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// CreateKey stores a key with its first version. Result: *Key.
type CreateKey struct {
	Key     stored.Key        `codec:"k"`
	Version stored.KeyVersion `codec:"v"`
}

func (c *CreateKey) apply(tx *txn) error {
	if tx.mount(c.Key.Mount) == nil {
		return stateerr.ErrMountMissing
	}
	path := stored.AppendKeyPath(nil, c.Key.Mount, c.Key.Name)
	if old, exists := tx.keys.Get(path); exists {
		switch {
		case old.Issuer != "":
			return stateerr.ErrKeyBound
		case old.Deleted != 0:
			return stateerr.ErrKeyDeleted
		}
		return stateerr.ErrKeyExists
	}
	first := tx.firstVersion(c.Key.Mount, c.Key.Name)
	if c.Version.Number != first || c.Version.Mount != c.Key.Mount || c.Version.Name != c.Key.Name || c.Version.Type != c.Key.Type {
		return stateerr.ErrVersionConflict
	}
	if tx.keyBanned(&c.Version) {
		return stateerr.ErrKeyCompromised
	}
	k, v := c.Key, c.Version
	k.Latest, k.MinAvailable, k.MinDecryption, k.MinEncryption = first, first, first, 0
	k.Created, v.Created = tx.next.Time, tx.next.Time
	tx.versions.Insert(stored.AppendVersionPath(nil, v.Mount, v.Name, v.Number), &v)
	tx.putKeyResult(&k)
	return nil
}

func (c *CreateKey) replayResult(tx *txn) any { return tx.keyResult(c.Key.Mount, c.Key.Name) }

func (c *CreateKey) minLevel() uint64 {
	if level := max(c.Key.MinLevel(), c.Version.MinLevel()); level >= VaultLevel {
		return level
	}
	return 0
}

func (c *CreateKey) downgrade(uint64) Command { return c } // without its new fields it would be another key

// RotateKey adds the next version of a transit key. Result: *Key.
type RotateKey struct {
	Version stored.KeyVersion `codec:"v"`
	KeySize uint32            `codec:"z,omitempty"` // size in bytes of an imported HMAC key
	Basis                     // for an automatic rotation: hash of the key that was due
}

func (c *RotateKey) apply(tx *txn) error {
	old, err := tx.transitKey(c.Version.Mount, c.Version.Name)
	if err != nil {
		return err
	}
	if err := checkBasis(c.Basis, old); err != nil {
		return err
	}
	if c.Version.Number != old.Latest+1 || c.Version.Type != old.Type {
		return stateerr.ErrVersionConflict
	}
	if latest := tx.version(old, old.Latest); latest != nil && latest.State == stored.Pending {
		return stateerr.ErrRotationPending
	}
	k, v := *old, c.Version
	if err := k.AcceptOrigin(v.Imported, c.KeySize); err != nil {
		return err
	}
	if tx.keyBanned(&v) {
		return stateerr.ErrKeyCompromised
	}
	if k.Lead > 0 {
		v.MarkPending(tx.next.Time, stored.Nanos(k.Lead))
		k.Signer = k.SignerNumber()
	} else {
		v.Created, k.Signer = tx.next.Time, 0
	}
	k.Latest = v.Number
	tx.versions.Insert(stored.AppendVersionPath(nil, v.Mount, v.Name, v.Number), &v)
	tx.putKeyResult(&k)
	return nil
}

func (c *RotateKey) replayResult(tx *txn) any { return tx.keyResult(c.Version.Mount, c.Version.Name) }

func (c *RotateKey) minLevel() uint64 {
	return max(levelIf(c.Version.MinLevel() >= VaultLevel, VaultLevel), levelIf(c.Sum != nil, rotationBasisLevel))
}

// downgrade keeps the version's fields, as for CreateKey.
func (c *RotateKey) downgrade(uint64) Command { d := *c; d.Basis = Basis{}; return &d }

// ConfigKey updates a key's settings. Nil fields are left unchanged. Result: *Key.
type ConfigKey struct {
	Mount           string  `codec:"m"`
	Name            string  `codec:"n"`
	MinDecryption   *uint32 `codec:"d"`
	MinEncryption   *uint32 `codec:"e"`
	DeletionAllowed *bool   `codec:"x"`
	AutoRotate      *int64  `codec:"r"`
	Lead            *int64  `codec:"l,omitempty"`
}

func (c *ConfigKey) apply(tx *txn) error {
	old, err := tx.transitKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	k := *old
	if c.MinDecryption != nil {
		k.MinDecryption = max(*c.MinDecryption, k.MinAvailable)
		if *c.MinDecryption != 0 && tx.atLevel(2) && k.MinAvailable == tx.firstVersion(k.Mount, k.Name) {
			// A recreated key continues its predecessor's version numbers, so MinAvailable can exceed 1 although
			// nothing was trimmed. In that case, store the requested value even if it is below MinAvailable.
			k.MinDecryption = *c.MinDecryption
		}
	}
	if c.MinEncryption != nil {
		k.MinEncryption = *c.MinEncryption
	}
	// The minimum versions must not exclude the signing version.
	if k.MinDecryption > k.SignerNumber() || k.MinEncryption > k.SignerNumber() ||
		k.MinEncryption != 0 && k.MinEncryption < k.MinDecryption {
		return stateerr.ErrBadMinimum
	}
	if c.DeletionAllowed != nil {
		k.DeletionAllowed = *c.DeletionAllowed
	}
	if c.AutoRotate != nil {
		k.AutoRotate = *c.AutoRotate
	}
	if c.Lead != nil {
		k.Lead = max(*c.Lead, 0)
	}
	tx.putKeyResult(&k)
	return nil
}

func (c *ConfigKey) replayResult(tx *txn) any { return tx.keyResult(c.Mount, c.Name) }

// DeleteKey takes a key out of use. With a grace period, the key can be undeleted until it is destroyed. If Grace is
// 0, as in logs from older builds, the key is destroyed immediately. Result: *Key, or nil if it was destroyed.
type DeleteKey struct {
	Mount string `codec:"m"`
	Name  string `codec:"n"`
	Grace int64  `codec:"g,omitempty"` // grace period in nanoseconds
	Basis        // detects a change to the mount's settings since Grace was validated against them
}

func (c *DeleteKey) apply(tx *txn) error {
	if err := checkBasis(c.Basis, tx.mount(c.Mount)); err != nil {
		return err
	}
	old, err := tx.transitKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	if !old.DeletionAllowed {
		return stateerr.ErrDeletionNotAllowed
	}
	if c.Grace <= 0 {
		tx.destroyKey(old)
		return nil
	}
	if tx.next.Time+c.Grace < tx.next.Time {
		return stateerr.Corruptf("grace period of %d nanoseconds overflows", c.Grace)
	}
	tx.result = setDeletion(tx, old, tx.next.Time, tx.next.Time+c.Grace)
	return nil
}

func (c *DeleteKey) replayResult(tx *txn) any { return tx.keyResult(c.Mount, c.Name) }

func (c *DeleteKey) minLevel() uint64 { return levelIf(c.Sum != nil, mountBasisLevel) }

func (c *DeleteKey) downgrade(uint64) Command { d := *c; d.Basis = Basis{}; return &d }

// UndeleteKey restores a deleted key. Result: *Key.
type UndeleteKey struct {
	Mount string `codec:"m"`
	Name  string `codec:"n"`
}

func (c *UndeleteKey) apply(tx *txn) error {
	old, err := tx.key(c.Mount, c.Name)
	if err != nil {
		return err
	}
	switch {
	case old.Issuer != "":
		return stateerr.ErrKeyBound
	case old.Deleted == 0:
		return stateerr.ErrKeyNotDeleted
	case tx.mount(c.Mount) == nil:
		return stateerr.ErrMountMissing
	}
	tx.result = setDeletion(tx, old, 0, 0)
	return nil
}

func (c *UndeleteKey) replayResult(tx *txn) any { return tx.keyResult(c.Mount, c.Name) }

// DestroyKey erases a deleted key and its versions once the grace period is over, and leaves a tombstone. If Early is
// set, an operator has asked to skip the wait. Result: nil.
type DestroyKey struct {
	Mount string `codec:"m"`
	Name  string `codec:"n"`
	Early bool   `codec:"e,omitempty"`
}

func (c *DestroyKey) apply(tx *txn) error {
	k, err := tx.key(c.Mount, c.Name)
	if err != nil {
		return err
	}
	switch {
	case k.Deleted == 0:
		return stateerr.ErrKeyNotDeleted
	case c.Early && k.Issuer != "":
		return stateerr.ErrKeyBound
	case !c.Early && tx.next.Time < k.DestroyAt:
		return stateerr.ErrGraceNotOver
	}
	tx.destroyKey(k)
	return nil
}

// TrimKey erases the versions before MinAvailable. Result: *Key.
type TrimKey struct {
	Mount        string `codec:"m"`
	Name         string `codec:"n"`
	MinAvailable uint32 `codec:"a"`
}

func (c *TrimKey) apply(tx *txn) error {
	old, err := tx.transitKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	// A MinEncryption of 0 lets clients encrypt with any old version, so that value deliberately prevents trimming.
	if c.MinAvailable < old.MinAvailable || c.MinAvailable > old.MinDecryption || c.MinAvailable > old.MinEncryption {
		return stateerr.ErrBadTrim
	}
	for n := old.MinAvailable; n < c.MinAvailable; n++ {
		tx.versions.Delete(stored.AppendVersionPath(nil, c.Mount, c.Name, n))
	}
	k := *old
	k.MinAvailable = c.MinAvailable
	tx.putKeyResult(&k)
	return nil
}

func (c *TrimKey) replayResult(tx *txn) any { return tx.keyResult(c.Mount, c.Name) }

// ReserveEncryptions adds to a key version's encryption count before the encryptions are performed. If a node stops
// before using its whole reservation, the count is too high, but it is never too low. Result: *KeyVersion.
type ReserveEncryptions struct {
	Mount  string `codec:"m"`
	Name   string `codec:"n"`
	Number uint32 `codec:"v"`
	Count  uint64 `codec:"c"`
}

func (c *ReserveEncryptions) apply(tx *txn) error {
	if _, err := tx.transitKey(c.Mount, c.Name); err != nil {
		return err
	}
	path := stored.AppendVersionPath(nil, c.Mount, c.Name, c.Number)
	old, ok := tx.versions.Get(path)
	if !ok {
		return stateerr.ErrKeyMissing
	}
	if c.Count == 0 || c.Count > stored.MaxEncryptions-min(old.Encryptions, stored.MaxEncryptions) {
		return stateerr.ErrEncryptionsSpent
	}
	v := *old
	v.Encryptions += c.Count
	tx.versions.Insert(path, &v)
	tx.result = &v
	return nil
}

func (c *ReserveEncryptions) replayResult(tx *txn) any {
	if v, ok := tx.versions.Get(stored.AppendVersionPath(nil, c.Mount, c.Name, c.Number)); ok {
		return v
	}
	return nil
}

func (tx *txn) key(mount, name string) (*stored.Key, error) {
	k, ok := tx.keys.Get(stored.AppendKeyPath(nil, mount, name))
	if !ok {
		return nil, stateerr.ErrKeyMissing
	}
	return k, nil
}

// transitKey returns the named key unless it is deleted or belongs to an issuer.
func (tx *txn) transitKey(mount, name string) (*stored.Key, error) {
	k, err := tx.key(mount, name)
	switch {
	case err != nil:
		return nil, err
	case k.Issuer != "":
		return nil, stateerr.ErrKeyBound
	case k.Deleted != 0:
		return nil, stateerr.ErrKeyDeleted
	}
	return k, nil
}

// putKeyResult stores k and makes it the command's result.
func (tx *txn) putKeyResult(k *stored.Key) {
	tx.keys.Insert(stored.AppendKeyPath(nil, k.Mount, k.Name), k)
	tx.result = k
}

func (tx *txn) keyResult(mount, name string) any {
	if k, err := tx.key(mount, name); err == nil {
		return k
	}
	return nil
}

func (tx *txn) firstVersion(mount, name string) uint32 {
	if t, ok := tx.tombstones.Get(stored.AppendKeyPath(nil, mount, name)); ok {
		return t.Last + 1
	}
	return 1
}

// destroyKey erases a key and all its versions and leaves a tombstone.
func (tx *txn) destroyKey(k *stored.Key) {
	if i, ok := tx.issuers.Get([]byte(k.Issuer)); ok {
		tx.banIssuerKIDs(i)
	}
	path := stored.AppendKeyPath(nil, k.Mount, k.Name)
	if k.Deleted != 0 {
		tx.deleted.Delete(stored.TimePath(k.DestroyAt, path))
	}
	tx.keys.Delete(path)
	tx.tombstones.Insert(path, &stored.Tombstone{Mount: k.Mount, Name: k.Name, Last: k.Latest, Destroyed: tx.next.Time, KIDs: tx.usedKIDs(k)})
	deleteAll(tx.versions, append(stored.AppendKeyPath(nil, k.Mount, k.Name), 0))
	if k.Issuer != "" {
		tx.destroyIssuer(k.Issuer)
	}
}

func (tx *txn) putKey(k *stored.Key) { tx.keys.Insert(stored.AppendKeyPath(nil, k.Mount, k.Name), k) }
