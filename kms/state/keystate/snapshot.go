package keystate

import "github.com/signet-kms/signet/kms/state/stored"

// KeySection returns the keys of a snapshot.
func (tx *Txn) KeySection() stored.Section {
	return stored.Records(tx.keys, func(k *Key) []byte { return AppendKeyPath(nil, k.Mount, k.Name) }, func(k *Key) error {
		if k.Deleted != 0 {
			tx.deleted.Insert(stored.TimePath(k.DestroyAt, AppendKeyPath(nil, k.Mount, k.Name)), struct{}{})
		}
		return nil
	})
}

// VersionSection returns the key versions of a snapshot.
func (tx *Txn) VersionSection() stored.Section {
	return stored.Records(tx.versions, func(v *KeyVersion) []byte { return AppendVersionPath(nil, v.Mount, v.Name, v.Number) }, nil)
}

// TombstoneSection returns the tombstones of a snapshot.
func (tx *Txn) TombstoneSection() stored.Section {
	return stored.Records(tx.tombstones, func(t *Tombstone) []byte { return AppendKeyPath(nil, t.Mount, t.Name) }, nil)
}

// WrappingSection returns the wrapping keys of a snapshot.
func (tx *Txn) WrappingSection() stored.Section {
	return stored.Records(tx.wrapping, func(v *KeyVersion) []byte { return []byte(v.Mount) }, nil)
}
