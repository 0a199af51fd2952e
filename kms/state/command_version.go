package state

import (
	"cmp"

	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// SetVersionState changes a key version's state, if Key.CheckMove allows the transition. For an issuer's key, set the Issuer
// field; the result is then *Issuer. For a transit key, leave that field empty; the result is *Key.
type SetVersionState struct {
	Mount  string              `codec:"m"`
	Name   string              `codec:"n"`
	Issuer string              `codec:"i,omitempty"`
	Number uint32              `codec:"v"`
	State  stored.VersionState `codec:"s"`
}

func (c *SetVersionState) apply(tx *txn) error {
	if c.Issuer != "" {
		return c.applyToIssuer(tx)
	}
	k, err := tx.transitKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	v := tx.version(k, c.Number)
	if v == nil {
		return stateerr.ErrKeyMissing
	}
	if err := k.CheckMove(v, c.State); err != nil {
		return err
	}
	tx.setVersionState(v, c.State)
	tx.result = k
	return nil
}

func (c *SetVersionState) replayResult(tx *txn) any {
	if c.Issuer != "" {
		return tx.issuerResult(c.Issuer)
	}
	return tx.keyResult(c.Mount, c.Name)
}

func (c *SetVersionState) applyToIssuer(tx *txn) error {
	old, oldKey, err := tx.issuerKey(c.Issuer)
	if err != nil {
		return err
	}
	v := tx.version(oldKey, c.Number)
	if v == nil {
		return stateerr.ErrKeyMissing
	}
	if err := oldKey.CheckMove(v, c.State); err != nil {
		return err
	}
	i, k := *old, *oldKey
	if c.State == stored.Destroyed {
		tx.destroyVersion(&k, v)
		tx.putKey(&k)
	} else {
		tx.setVersionState(v, c.State)
	}
	tx.putIssuer(&i)
	return nil
}

// ActivateVersion makes a transit key start signing with its pending version. It fails if the version's activation time has
// not yet come. Result: *Key.
type ActivateVersion struct {
	Mount  string `codec:"m"`
	Name   string `codec:"n"`
	Number uint32 `codec:"v"`
}

func (c *ActivateVersion) apply(tx *txn) error {
	old, err := tx.transitKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	v := tx.version(old, c.Number)
	switch {
	case v == nil || v.State != stored.Pending || v.Number != old.Latest:
		return stateerr.ErrNotPending
	case tx.next.Time < v.ActiveAt:
		return stateerr.ErrTooEarly
	}
	next, k := *v, *old
	next.State, next.Activated = stored.Active, tx.next.Time
	k.Signer = 0 // 0 makes the key sign with its latest version, which is the one just activated
	tx.putVersion(&next)
	tx.putKeyResult(&k)
	return nil
}

func (c *ActivateVersion) replayResult(tx *txn) any { return tx.keyResult(c.Mount, c.Name) }

// setVersionState changes v's state. The caller must have checked the transition.
func (tx *txn) setVersionState(v *stored.KeyVersion, to stored.VersionState) {
	if to == stored.Destroyed {
		tx.erase(v)
		return
	}
	m := *v
	m.State, m.Suspended = to, 0
	switch to {
	case stored.Suspended:
		m.Suspended = tx.next.Time
	case stored.Retired:
		if m.Retired == 0 {
			m.Retired = tx.next.Time
		}
	case stored.Compromised:
		m.Compromised = tx.next.Time
		tx.banKey(&m)
	}
	tx.putVersion(&m)
}

func (tx *txn) version(k *stored.Key, number uint32) *stored.KeyVersion {
	v, _ := tx.versions.Get(stored.AppendVersionPath(nil, k.Mount, k.Name, number))
	return v
}

func (tx *txn) putVersion(v *stored.KeyVersion) {
	tx.versions.Insert(stored.AppendVersionPath(nil, v.Mount, v.Name, v.Number), v)
}

// versionsOf returns a key's versions in order.
func (tx *txn) versionsOf(mount, name string) (all []*stored.KeyVersion) {
	tx.versions.Root().WalkPrefix(append(stored.AppendKeyPath(nil, mount, name), 0), func(_ []byte, v *stored.KeyVersion) bool {
		all = append(all, v)
		return false
	})
	return all
}

// erase permanently drops v's private key and keeps its metadata. A lost version can no longer come back.
func (tx *txn) erase(v *stored.KeyVersion) {
	d := *v
	d.State, d.Sealed, d.Destroyed = stored.Destroyed, nil, tx.next.Time
	d.KID, d.Lost, d.LostKID = cmp.Or(d.KID, d.LostKID), "", ""
	tx.putVersion(&d)
}
