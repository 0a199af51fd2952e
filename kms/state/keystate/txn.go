package keystate

import (
	"cmp"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Txn changes a Table, and has its lookups.
type Txn struct {
	*clusterstate.Txn
	*Table
	Mounts      *mounts.Table
	Revocations *revocation.Txn // holds the bans

	keys       *btree.Txn[*Key]
	versions   *btree.Txn[*KeyVersion]
	tombstones *btree.Txn[*Tombstone]
	wrapping   *btree.Txn[*KeyVersion]
	deleted    *btree.Txn[struct{}]
}

// Edit returns a Txn that changes s as part of b.
func Edit(b *btree.Batch, s *Table, cluster *clusterstate.Txn, m *mounts.Table, revocations *revocation.Txn) *Txn {
	return &Txn{
		cluster, s, m, revocations,
		btree.Edit(b, &s.KeyTree), btree.Edit(b, &s.VersionTree), btree.Edit(b, &s.TombstoneTree), btree.Edit(b, &s.WrappingTree), btree.Edit(b, &s.DeletedIndex),
	}
}

// FindKey returns the named key, even if it is deleted. Error: stateerr.ErrKeyMissing.
func (tx *Txn) FindKey(mount, name string) (*Key, error) {
	k, ok := tx.keys.Get(AppendKeyPath(nil, mount, name))
	if !ok {
		return nil, stateerr.ErrKeyMissing
	}
	return k, nil
}

// TransitKey returns the named key unless it is deleted or belongs to an issuer.
func (tx *Txn) TransitKey(mount, name string) (*Key, error) {
	k, err := tx.FindKey(mount, name)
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

// PutKey stores k. Only SetDeletion may change its deletion times.
func (tx *Txn) PutKey(k *Key) { tx.keys.Insert(AppendKeyPath(nil, k.Mount, k.Name), k) }

// putKeyResult stores k and makes it the command's result.
func (tx *Txn) putKeyResult(k *Key) {
	tx.PutKey(k)
	tx.Result = k
}

// EraseKey erases a key and all its versions and leaves a tombstone. A key that may have an issuer needs
// issuerstate.Txn.DestroyKey instead.
func (tx *Txn) EraseKey(k *Key) {
	path := AppendKeyPath(nil, k.Mount, k.Name)
	if k.Deleted != 0 {
		tx.deleted.Delete(stored.TimePath(k.DestroyAt, path))
	}
	tx.keys.Delete(path)
	destroyed := tx.Time
	if tx.AtLevel(feature.TimeReset) { // a merge compares the two, and a reset of the time leaves Created ahead
		destroyed = max(destroyed, k.Created)
	}
	tx.PutTombstone(&Tombstone{Mount: k.Mount, Name: k.Name, Last: k.Latest, Destroyed: destroyed, KIDs: tx.usedKIDs(k)})
	tx.versions.DeletePrefix(append(AppendKeyPath(nil, k.Mount, k.Name), 0))
}

// usedKIDs returns the kids to remember in a destroyed key's tombstone, so that they are not reused. These are the kids of the
// issuer that owns the key, if any, and of earlier issuers with the same name.
func (tx *Txn) usedKIDs(k *Key) (kids []string) {
	if k.Issuer == "" && !tx.AtLevel(feature.KeyBans) {
		return nil
	}
	if t, ok := tx.tombstones.Get(AppendKeyPath(nil, k.Mount, k.Name)); ok {
		kids = append(kids, t.KIDs...)
	}
	if k.Issuer == "" {
		return kids
	}
	for _, v := range tx.VersionsOf(k.Mount, k.Name) {
		kids = append(kids, v.KID)
	}
	return kids[max(0, len(kids)-MaxTombstoneKIDs):]
}

// SetDeletion stores k with another deletion time and destruction time. Both are 0 to undelete it.
func (tx *Txn) SetDeletion(old *Key, deleted, destroyAt int64) *Key {
	k, path := *old, AppendKeyPath(nil, old.Mount, old.Name)
	if old.Deleted != 0 {
		tx.deleted.Delete(stored.TimePath(old.DestroyAt, path))
	}
	if k.Deleted, k.DestroyAt = deleted, destroyAt; deleted != 0 {
		tx.deleted.Insert(stored.TimePath(destroyAt, path), struct{}{})
	}
	tx.keys.Insert(path, &k)
	return &k
}

// PutVersion stores v.
func (tx *Txn) PutVersion(v *KeyVersion) {
	tx.versions.Insert(AppendVersionPath(nil, v.Mount, v.Name, v.Number), v)
}

// SetVersionState changes v's state. The caller must have checked the transition.
func (tx *Txn) SetVersionState(v *KeyVersion, to VersionState) {
	if to == Destroyed {
		tx.Erase(v)
		return
	}
	m := *v
	m.State, m.Suspended = to, 0
	switch to {
	case Suspended:
		m.Suspended = tx.Time
	case Retired:
		if m.Retired == 0 {
			m.Retired = tx.Time
		}
	case Compromised:
		m.Compromised = tx.Time
		tx.BanKey(&m)
	}
	tx.PutVersion(&m)
}

// Erase permanently drops v's private key and keeps its metadata. A lost version can no longer come back.
func (tx *Txn) Erase(v *KeyVersion) {
	d := *v
	d.State, d.Sealed, d.Destroyed = Destroyed, nil, tx.Time
	d.SecretSum = nil
	d.KID, d.Lost, d.LostKID = cmp.Or(d.KID, d.LostKID), "", ""
	tx.PutVersion(&d)
}

// DropVersion removes the record of a version, and reports whether there was one.
func (tx *Txn) DropVersion(k *Key, number uint32) bool {
	_, existed := tx.versions.Delete(AppendVersionPath(nil, k.Mount, k.Name, number))
	return existed
}

// PutTombstone stores t.
func (tx *Txn) PutTombstone(t *Tombstone) {
	tx.tombstones.Insert(AppendKeyPath(nil, t.Mount, t.Name), t)
}

// DropWrappingKey erases a mount's wrapping key, if it has one.
func (tx *Txn) DropWrappingKey(mount string) { tx.wrapping.Delete([]byte(mount)) }

// The commands of this subject.

func (*RestoreKey) IsCommand()         {}
func (*AmendVersion) IsCommand()       {}
func (*PutOpenPGP) IsCommand()         {}
func (*CreateKey) IsCommand()          {}
func (*RotateKey) IsCommand()          {}
func (*ConfigKey) IsCommand()          {}
func (*DeleteKey) IsCommand()          {}
func (*UndeleteKey) IsCommand()        {}
func (*TrimKey) IsCommand()            {}
func (*ActivateVersion) IsCommand()    {}
func (*ReserveEncryptions) IsCommand() {}
func (*PutWrappingKey) IsCommand()     {}
func (*ResealKeys) IsCommand()         {}
