package keystate

import (
	"cmp"
	"slices"
)

// LostKey describes a key that a disaster-recovery restore knew only from the tombstones. Nobody
// destroyed it, so a later backup may bring it back, with the restrictions recorded here. That ends
// when another key takes its name.
type LostKey struct {
	// Key has only the name, the issuer, the version limits, DeviceSince and, if known, the creation time.
	Key      Key          `codec:"k"`
	Marks    *Marks       `codec:"m,omitempty"` // the issuer's bounds on token lifetime, if known
	Versions []KeyVersion `codec:"v"`           // placeholders from Key.MinAvailable to Key.Latest
	Before   uint32       `codec:"b,omitempty"` // the highest version number of destroyed keys with this name
}

// Version returns the placeholder with the given number, or nil.
func (l *LostKey) Version(number uint32) *KeyVersion {
	i, ok := slices.BinarySearchFunc(l.Versions, number, func(v KeyVersion, n uint32) int { return cmp.Compare(v.Number, n) })
	if !ok {
		return nil
	}
	return &l.Versions[i]
}

// Restrict returns a backup's copy of the key with l's version limits, where those are higher.
func (l *LostKey) Restrict(o *Key) *Key {
	k := *o
	k.Created = cmp.Or(l.Key.Created, o.Created)
	k.MinAvailable = l.Key.MinAvailable
	k.MinDecryption = max(k.MinDecryption, l.Key.MinDecryption)
	k.MinEncryption = max(k.MinEncryption, l.Key.MinEncryption)
	if l.Key.Latest > k.Latest {
		k.Signer, k.Latest = max(k.SignerNumber(), k.MinAvailable), l.Key.Latest
	}
	k.RecoverMove(l.Key.DeviceSince)
	return &k
}

// LastDestroyed returns the highest version number that was destroyed rather than lost, or 0.
func (t *Tombstone) LastDestroyed() uint32 {
	if t.Lost != nil {
		return t.Lost.Before
	}
	return t.Last
}

// OfIssuer reports whether an issuer had the name. Its tokens may verify again, after an import of its key
// or, if it was lost, after a restore.
func (t *Tombstone) OfIssuer() bool {
	return len(t.KIDs) != 0 || t.Lost != nil && t.Lost.Key.Issuer != ""
}

// WithoutLost returns the tombstone that remains once its lost key is back, or nil if none does.
func (t *Tombstone) WithoutLost() *Tombstone {
	if t.LastDestroyed() == 0 {
		return nil
	}
	rest := *t
	rest.Last, rest.Lost = t.LastDestroyed(), nil
	return &rest
}

// StillLost returns the lost key that belongs in the union of two tombstones for one name, or nil if
// either shows that it was destroyed. If both have one with the same versions, t's wins.
func (t *Tombstone) StillLost(o *Tombstone) *LostKey {
	if o.Last > t.Last {
		t, o = o, t
	}
	if t.Lost == nil || o.LastDestroyed() > t.Lost.Before {
		return nil
	}
	return t.Lost
}

// IsLost reports whether v is a placeholder that a backup may still fill.
func (v *KeyVersion) IsLost() bool { return v.Lost != "" }

// Filled returns o, a backup's copy of the lost version v, with the restrictions that v has.
func (v *KeyVersion) Filled(o *KeyVersion) *KeyVersion {
	f := *o
	f.KID = cmp.Or(v.LostKID, o.KID) // a symmetric key gets a new kid each time it is read from a Vault key backup
	f.OpenPGP = mergeOpenPGP(v.OpenPGP, o.OpenPGP)
	f.Retired, f.RemoveAt = cmp.Or(o.Retired, v.Retired), max(o.RemoveAt, v.RemoveAt)
	switch {
	case !o.Amendable():
	case v.Lost == Suspended:
		f.State, f.Suspended = Suspended, v.Suspended
	case v.Lost == Retired && o.State == Active:
		f.State = Retired
	}
	return &f
}

// LostKey returns the key of this name that a disaster-recovery restore lost, or nil if there is
// none, or another key has taken the name.
func (s *Table) LostKey(mount, name string) *LostKey {
	if t := s.Tombstone(mount, name); t != nil && s.Key(mount, name) == nil {
		return t.Lost
	}
	return nil
}

// reopenLost moves the placeholders of a lost key from its tombstone to its record k, which the caller stores.
func (tx *Txn) reopenLost(k *Key) {
	path := AppendKeyPath(nil, k.Mount, k.Name)
	t, _ := tx.tombstones.Delete(path)
	if rest := t.WithoutLost(); rest != nil {
		tx.tombstones.Insert(path, rest)
	}
	for _, v := range t.Lost.Versions {
		v.Type = k.Type
		tx.PutVersion(&v)
	}
}
