package state

import (
	"crypto/sha256"
	"slices"

	"github.com/signet-kms/signet/kms/state/btree"
)

// WrappingName is the name of a mount's wrapping key. No key that anybody makes
// has it: their names do not begin with a dot.
const WrappingName = ".wrapping"

// keepKIDs is how many kids the tombstone of an issuer's key remembers.
const keepKIDs = 4 * keepDestroyed

// PutWrappingKey stores the key of a mount that others wrap theirs for. The first
// one counts and stays: what was wrapped for it must unwrap. Result: *KeyVersion,
// the one that counts.
type PutWrappingKey struct {
	Version KeyVersion `codec:"v"`
}

// Kind is KindPutWrappingKey.
func (*PutWrappingKey) Kind() Kind { return KindPutWrappingKey }

func (c *PutWrappingKey) check() error {
	if v := &c.Version; v.Name != WrappingName || v.Number != 1 || v.Type != RSA4096 || len(v.Public) == 0 || len(v.Sealed) == 0 {
		return corrupt("a wrapping key %s of type %s", v.Name, v.Type)
	}
	return nil
}

func (c *PutWrappingKey) recall(tx *txn) any {
	if v, ok := tx.wrapping.Get([]byte(c.Version.Mount)); ok {
		return v
	}
	return nil
}

func (c *PutWrappingKey) apply(tx *txn) error {
	if !tx.mounted(c.Version.Mount) {
		return ErrMountMissing
	}
	if first, ok := tx.wrapping.Get([]byte(c.Version.Mount)); ok {
		tx.result = first
		return nil
	}
	v := c.Version
	v.State, v.Created = Active, tx.next.Time
	tx.wrapping.Insert([]byte(v.Mount), &v)
	tx.result = &v
	return nil
}

// WrappingKey returns the key of a mount that others wrap theirs for; nil before
// somebody asked for it.
func (s *State) WrappingKey(mount string) *KeyVersion {
	v, _ := s.wrapping.Get([]byte(mount))
	return v
}

// bring holds the next version of k to where the ones before it come from. A key
// that was brought in and rotates here is from then on like one made here. Errors:
// ErrImportedKey, ErrNotImported.
func (k *Key) bring(imported bool, size uint32) error {
	switch {
	case imported && !k.Imported:
		return ErrNotImported
	case !imported && k.Imported && !k.ImportRotation:
		return ErrImportedKey
	}
	if k.Imported = imported; size != 0 {
		k.KeySize = size
	}
	return nil
}

// kidTaken says whether a version of an issuer's key has or had kid, earlier
// issuers of the name included: a token names its key by nothing else. What is made
// here has a kid that nothing else has.
func (tx *txn) kidTaken(k *Key, kid string) bool {
	for _, v := range tx.versionsOf(k.Mount, k.Name) {
		if v.KID == kid {
			return true
		}
	}
	if t, ok := tx.tombstones.Get(appendKeyPath(nil, k.Mount, k.Name)); ok {
		return t.has(kid)
	}
	return false
}

func (t *Tombstone) has(kid string) bool { return slices.Contains(t.KIDs, kid) }

// KIDTaken is what makes a version of k with this kid be refused.
func (s *State) KIDTaken(mount, name, kid string) bool {
	if k := s.Key(mount, name); k != nil {
		taken := false
		s.EachVersion(k, func(v *KeyVersion) { taken = taken || v.KID == kid })
		if taken {
			return true
		}
	}
	t := s.Tombstone(mount, name)
	return t != nil && t.has(kid)
}

// barKID keeps the kid of a version from being imported again for the issuer's URL, under
// whatever name: for ever after a compromise, and else for as long as tokens under it live.
func (tx *txn) barKID(i *Issuer, v *KeyVersion) {
	if !tx.knows(2) || v.KID == "" {
		return
	}
	until := endOfTime
	if v.Compromised == 0 {
		until = tx.keptForAll(i)
	}
	key := tx.next.issuedKeyOf(i.URL)
	id := key.barred(v.KID)
	tx.issued.put(&id, until, markRevoked)
	if v.Compromised != 0 {
		tx.barKey(v)
	}
}

// barKey keeps a compromised key from being imported again: whoever has it could sign with
// it, whatever its kid and whoever's it is then. A symmetric one is known by its fingerprint,
// if it has one.
func (tx *txn) barKey(v *KeyVersion) {
	if tx.knows(2) && len(v.identity()) != 0 {
		id := tx.next.compromisedKey(v)
		tx.issued.put(&id, endOfTime, markRevoked)
	}
}

// barKeys is barKey for all versions that were compromised, below feature level 2 perhaps,
// where nothing barred them.
func (tx *txn) barKeys(versions *btree.Node[*KeyVersion]) {
	versions.Walk(func(_ []byte, v *KeyVersion) bool {
		if v.Compromised != 0 {
			tx.barKey(v)
		}
		return false
	})
}

func (s *State) compromisedKey(v *KeyVersion) IssuedID {
	all, sum := s.issuedKeyOf(""), sha256.Sum256(v.identity())
	return all.barred(string(sum[:]))
}

// keyBarred reports whether v is imported and barKey was told of its key.
func (tx *txn) keyBarred(v *KeyVersion) bool {
	if !v.Imported {
		return false
	}
	id := tx.next.compromisedKey(v)
	_, _, found := tx.issued.t.get(&id)
	return found
}

// barred refuses to import a version that barKID was told of. Errors: ErrKIDBarred,
// ErrKeyCompromised.
func (tx *txn) barred(i *Issuer, v *KeyVersion) error {
	key := tx.next.issuedKeyOf(i.URL)
	id := key.barred(v.KID)
	if _, _, found := tx.issued.t.get(&id); found {
		return ErrKIDBarred
	}
	if tx.keyBarred(v) {
		return ErrKeyCompromised
	}
	return nil
}

// barKIDs keeps those kids of an issuer that is destroyed from coming back whose tokens
// would come back with them: of compromised versions, and all where what was revoked
// belongs to the issuer alone.
func (tx *txn) barKIDs(i *Issuer) {
	for _, v := range tx.versionsOf(i.Mount, i.Name) {
		if v.Compromised != 0 || !i.ByURL {
			tx.barKID(i, v)
		}
		if v.Imported && !i.ByURL && tx.knows(3) {
			key := tx.next.issuedKeyOf(i.URL)
			id := key.needsKID(v)
			tx.issued.put(&id, tx.keptForAll(i), markRevoked)
		}
	}
}

// NeedsKID reports whether tokens of v are refused unless they have a kid: an earlier
// issuer with the URL had its key, and what was revoked there was lost with that issuer.
func (s *State) NeedsKID(k *IssuedKey, v *KeyVersion) bool {
	barred, _ := s.Issued(k.needsKID(v))
	return barred
}

// spentKIDs are those that a tombstone of k remembers: of its own versions, if it serves
// an issuer, and of earlier issuers with its name.
func (tx *txn) spentKIDs(k *Key) (kids []string) {
	if k.Issuer == "" && !tx.knows(2) {
		return nil
	}
	if t, ok := tx.tombstones.Get(appendKeyPath(nil, k.Mount, k.Name)); ok {
		kids = append(kids, t.KIDs...)
	}
	if k.Issuer == "" {
		return kids
	}
	for _, v := range tx.versionsOf(k.Mount, k.Name) {
		kids = append(kids, v.KID)
	}
	return kids[max(0, len(kids)-keepKIDs):]
}
