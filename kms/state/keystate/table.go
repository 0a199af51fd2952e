package keystate

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"slices"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// Table holds the keys of all mounts. It is immutable, except to a Txn.
type Table struct {
	KeyTree       *btree.Tree[*Key]        // (mount UUID, key name) → key
	VersionTree   *btree.Tree[*KeyVersion] // (mount UUID, key name, version number) → version
	TombstoneTree *btree.Tree[*Tombstone]  // (mount UUID, key name) → tombstone of a destroyed key
	WrappingTree  *btree.Tree[*KeyVersion] // mount UUID → wrapping key for imports
	DeletedIndex  *btree.Tree[struct{}]    // deleted keys, ordered by destruction time
}

// NewTable returns an empty table.
func NewTable() Table {
	return Table{btree.New[*Key](), btree.New[*KeyVersion](), btree.New[*Tombstone](), btree.New[*KeyVersion](), btree.New[struct{}]()}
}

// AppendKeyPath appends to dst the path under which the state stores a Key: the mount UUID, a slash
// and the name.
func AppendKeyPath(dst []byte, mount, name string) []byte {
	dst = append(dst, mount...)
	dst = append(dst, '/')
	return append(dst, name...)
}

// AppendVersionPath appends to dst the path under which the state stores a KeyVersion. A zero byte
// follows the name, so that a prefix search for key "a" does not match key "ab". Names cannot
// contain that byte.
func AppendVersionPath(dst []byte, mount, name string, number uint32) []byte {
	dst = append(AppendKeyPath(dst, mount, name), 0)
	return binary.BigEndian.AppendUint32(dst, number)
}

// WrappingKey returns the mount's wrapping key for imports, or nil if none has been requested yet.
func (s *Table) WrappingKey(mount string) *KeyVersion { return s.WrappingTree.At([]byte(mount)) }

// KIDTaken reports whether kid was ever used by an issuer's key, or by an earlier issuer with the same name. Kids must
// be unique, because a token names its key by kid alone. Only imported kids can collide.
func (s *Table) KIDTaken(mount, name, kid string) bool {
	t := s.Tombstone(mount, name)
	return t != nil && t.HasKID(kid) || slices.ContainsFunc(s.VersionsOf(mount, name), func(v *KeyVersion) bool { return v.KID == kid })
}

// KIDInUse reports whether a version of v's key, other than v, has the kid. That is the rule for an outbound
// issuer, whose partner assigns the kids and may do so again for a later issuer of that name.
func (s *Table) KIDInUse(v *KeyVersion, kid string) bool {
	return slices.ContainsFunc(s.VersionsOf(v.Mount, v.Name), func(o *KeyVersion) bool {
		return o.Number != v.Number && (o.KID == kid || o.PartnerKID != "" && o.PartnerKID == kid)
	})
}

// JWTKIDConflict returns another version of v's transit key that the kid in v's JWTs would also name, or nil.
func (s *Table) JWTKIDConflict(v *KeyVersion) *KeyVersion {
	if !v.Imported || !v.Type.Asymmetric() {
		return nil // v has no label, and nobody could have predicted its kid
	}

	for _, other := range s.VersionsOf(v.Mount, v.Name) {
		isOthersLabel := other.JWTKID != "" && other.JWTKID == cmp.Or(v.JWTKID, v.KID)
		isOthersThumbprint := v.JWTKID != "" && v.JWTKID == cmp.Or(other.KID, other.LostKID)
		if other.Number != v.Number && (isOthersLabel || isOthersThumbprint) {
			return other
		}
	}
	return nil
}

// FirstVersion returns the first version number for a new key, normally 1. If a key with this name
// was destroyed, numbering continues after that key's highest version.
func (s *Table) FirstVersion(mount, name string) uint32 {
	if t := s.Tombstone(mount, name); t != nil {
		return t.Last + 1
	}
	return 1
}

// EachVersion calls fn for each stored version of k, in order.
func (s *Table) EachVersion(k *Key, fn func(*KeyVersion)) {
	btree.WalkPrefix(s.VersionTree.Root(), append(AppendKeyPath(nil, k.Mount, k.Name), 0), func(_ []byte, v *KeyVersion) bool { fn(v); return false })
}

// Key returns a key, or nil.
func (s *Table) Key(mount, name string) *Key {
	var buf [192]byte
	return s.KeyTree.At(AppendKeyPath(buf[:0], mount, name))
}

// KeyNames returns the sorted names of a mount's keys, excluding deleted ones.
func (s *Table) KeyNames(mount string) []string { return s.KeyNamesAfter(mount, "", math.MaxInt) }

// DeletedKeys returns a mount's keys that are deleted but not yet destroyed, sorted by name.
func (s *Table) DeletedKeys(mount string) (keys []*Key) {
	btree.WalkPrefix(s.KeyTree.Root(), []byte(mount+"/"), func(_ []byte, k *Key) bool {
		if k.Deleted != 0 {
			keys = append(keys, k)
		}
		return false
	})
	return keys
}

// KeysOf returns all keys of a mount, including deleted ones, sorted by name.
func (s *Table) KeysOf(mount string) []*Key { return btree.Values(s.KeyTree, []byte(mount+"/")) }

// NextDestroy returns the deleted key that is next due for destruction, or nil.
func (s *Table) NextDestroy() *Key {
	first, _, ok := btree.Minimum(s.DeletedIndex.Root())
	if !ok {
		return nil
	}
	return s.KeyTree.At(first[8:])
}

// Keys calls fn for each key of every mount.
func (s *Table) Keys(fn func(*Key)) {
	btree.Walk(s.KeyTree.Root(), func(_ []byte, k *Key) bool { fn(k); return false })
}

// Version returns one version of a key, or nil.
func (s *Table) Version(mount, name string, number uint32) *KeyVersion {
	var buf [192]byte
	return s.VersionTree.At(AppendVersionPath(buf[:0], mount, name, number))
}

// Versions calls fn for a key's versions from first to last inclusive, in order. Its cost depends
// on the size of the range, not on the key's total number of versions.
func (s *Table) Versions(mount, name string, first, last uint32, fn func(*KeyVersion)) {
	if first > last {
		return
	}
	var from, to [192]byte
	end := AppendVersionPath(to[:0], mount, name, last)
	btree.WalkFrom(s.VersionTree.Root(), AppendVersionPath(from[:0], mount, name, first), func(path []byte, v *KeyVersion) bool {
		if bytes.Compare(path, end) > 0 {
			return true
		}
		fn(v)
		return false
	})
}

// Tombstone returns the tombstone of a destroyed key, or nil.
func (s *Table) Tombstone(mount, name string) *Tombstone {
	return s.TombstoneTree.At(AppendKeyPath(nil, mount, name))
}

// VersionOf is Version for a key record.
func (s *Table) VersionOf(k *Key, number uint32) *KeyVersion {
	return s.Version(k.Mount, k.Name, number)
}

// VersionsOf returns a key's versions in order.
func (s *Table) VersionsOf(mount, name string) []*KeyVersion {
	return btree.Values(s.VersionTree, append(AppendKeyPath(nil, mount, name), 0))
}

// KeyNamesAfter returns a page of KeyNames.
func (s *Table) KeyNamesAfter(mount, after string, limit int) []string {
	return btree.NamesAfter(s.KeyTree, mount+"/", after, limit, func(k *Key) bool { return k.Deleted == 0 })
}

// HoldsIssuers reports whether a mount has the key of an issuer, or the tombstone of one.
// Such a mount can be neither moved nor deleted.
func (s *Table) HoldsIssuers(m *mounts.Mount) bool {
	return slices.ContainsFunc(btree.Values(s.TombstoneTree, []byte(m.UUID+"/")), (*Tombstone).OfIssuer) ||
		slices.ContainsFunc(s.KeysOf(m.UUID), func(k *Key) bool { return k.Issuer != "" })
}

// ProtectsKeys reports whether a mount has a key that does not allow its deletion, or that is within
// its grace period.
func (s *Table) ProtectsKeys(m *mounts.Mount) bool {
	return slices.ContainsFunc(s.KeysOf(m.UUID), func(k *Key) bool { return !k.DeletionAllowed || k.Deleted != 0 })
}
