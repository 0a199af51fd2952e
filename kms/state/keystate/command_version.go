package keystate

import (
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// ActivateVersion makes a transit key start signing with its pending version. It fails if the version's activation time has
// not yet come, unless Early is set. Result: *Key.
type ActivateVersion struct {
	Mount  string `codec:"m"`
	Name   string `codec:"n"`
	Number uint32 `codec:"v"`
	Early  bool   `codec:"e,omitempty"` // an operator has asked to skip the rest of the lead time
}

func (c *ActivateVersion) MinLevel() uint64 { return stored.LevelIf(c.Early, feature.EarlyActivation) }

func (c *ActivateVersion) Downgrade(uint64) stored.Command { return c }

func (c *ActivateVersion) Apply(tx *Txn) error {
	old, err := tx.TransitKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	v := tx.VersionOf(old, c.Number)
	switch {
	case v == nil || v.State != Pending || v.Number != old.Latest:
		return stateerr.ErrNotPending
	case !c.Early && tx.Time < v.ActiveAt:
		return stateerr.ErrTooEarly
	case c.Early && tx.KeyBanned(v):
		return stateerr.ErrKeyCompromised
	}
	tx.activate(old, v)
	return nil
}

// AssumeEarlyActivation returns a lost cluster's pending version without the rest of its lead time. Nothing records
// whether that cluster activated the version early, so it may have ciphertexts and signatures. Other versions are
// returned unchanged, as is an import of a banned key, which must not become usable.
func (tx *Txn) AssumeEarlyActivation(v *KeyVersion) *KeyVersion {
	withinLeadTime := v.State == Pending && tx.Time < v.ActiveAt
	if !withinLeadTime || tx.KeyBanned(v) {
		return v
	}

	due := *v
	due.ActiveAt = min(v.Created, tx.Time) // a later time would understate what the version may have signed
	return &due
}

// ReplaceCompromised activates a transit key's pending version if the default version is compromised, and makes the
// changed key the command's result. It does nothing if the pending version is another import of a compromised key.
func (tx *Txn) ReplaceCompromised(k *Key) {
	if next := tx.VersionOf(k, k.Latest); tx.DefaultCompromised(k) && next != nil && next.State == Pending && !tx.KeyBanned(next) {
		tx.activate(k, next)
	}
}

// DefaultCompromised reports whether k's default version is compromised, or was before it was destroyed.
func (s *Table) DefaultCompromised(k *Key) bool {
	v := s.VersionOf(k, k.SignerNumber())
	return v != nil && v.Compromised != 0
}

func (tx *Txn) activate(old *Key, v *KeyVersion) {
	next, k := *v, *old
	next.State, next.Activated, next.ActiveAt = Active, tx.Time, min(v.ActiveAt, tx.Time)
	k.Signer = 0 // 0 makes the key sign with its latest version, which is the one just activated
	k.NoteActivation(v)
	tx.PutVersion(&next)
	tx.putKeyResult(&k)
}

func (c *ActivateVersion) ReplayResult(tx *Txn) any { return stored.Result(tx.Key(c.Mount, c.Name)) }

// ReserveEncryptions adds to a key version's encryption count before the encryptions are performed. If a node stops
// before using its whole reservation, the count is too high, but it is never too low. Result: *KeyVersion.
type ReserveEncryptions struct {
	Mount  string `codec:"m"`
	Name   string `codec:"n"`
	Number uint32 `codec:"v"`
	Count  uint64 `codec:"c"`
}

func (c *ReserveEncryptions) Apply(tx *Txn) error {
	if _, err := tx.TransitKey(c.Mount, c.Name); err != nil {
		return err
	}
	path := AppendVersionPath(nil, c.Mount, c.Name, c.Number)
	old, ok := tx.versions.Get(path)
	if !ok {
		return stateerr.ErrKeyMissing
	}
	if c.Count == 0 || c.Count > MaxEncryptions-min(old.Encryptions, MaxEncryptions) {
		return stateerr.ErrEncryptionsSpent
	}
	v := *old
	v.Encryptions += c.Count
	tx.versions.Insert(path, &v)
	tx.Result = &v
	return nil
}

func (c *ReserveEncryptions) ReplayResult(tx *Txn) any {
	return stored.Result(tx.Version(c.Mount, c.Name, c.Number))
}

// WrappingName is the name of a mount's wrapping key. It cannot collide with a user's key, because
// those names never start with a dot.
const WrappingName = ".wrapping"

// PutWrappingKey stores the key that clients use to wrap key material for import into a mount. The
// first key stored is never replaced, so that material wrapped for it can always be unwrapped.
// Result: *KeyVersion, the key in effect.
type PutWrappingKey struct {
	Version KeyVersion `codec:"v"`
}

func (c *PutWrappingKey) MinLevel() uint64 { return c.Version.MinLevel() }

func (c *PutWrappingKey) Downgrade(uint64) stored.Command { return c } // as for CreateKey

func (c *PutWrappingKey) Apply(tx *Txn) error {
	if tx.Mounts.Live(c.Version.Mount) == nil {
		return stateerr.ErrMountMissing
	}
	if first, ok := tx.wrapping.Get([]byte(c.Version.Mount)); ok {
		tx.Result = first
		return nil
	}
	v := c.Version
	v.State, v.Created = Active, tx.Time
	tx.wrapping.Insert([]byte(v.Mount), &v)
	tx.Result = &v
	return nil
}

func (c *PutWrappingKey) Validate() error {
	if v := &c.Version; v.Name != WrappingName || v.Number != 1 || v.Type != RSA4096 || len(v.Public) == 0 || len(v.Sealed) == 0 {
		return stateerr.Corruptf("invalid wrapping key %s of type %s", v.Name, v.Type)
	}
	return nil
}

func (c *PutWrappingKey) ReplayResult(tx *Txn) any {
	return stored.Result(tx.WrappingKey(c.Version.Mount))
}

// ResealKeys stores private keys that were re-encrypted after a rekey. It skips any key that was destroyed or replaced in
// the meantime. Result: nil.
type ResealKeys struct {
	Keys []Resealed `codec:"k"`
}

func (c *ResealKeys) Apply(tx *Txn) error {
	for _, k := range c.Keys {
		tree, path := tx.versions, AppendVersionPath(nil, k.Mount, k.Name, k.Number)
		if k.Name == WrappingName {
			tree, path = tx.wrapping, []byte(k.Mount)
		}
		if old, ok := tree.Get(path); ok && k.Replaces(old) {
			v := *old
			v.Sealed = k.New
			tree.Insert(path, &v)
		}
	}
	return nil
}
