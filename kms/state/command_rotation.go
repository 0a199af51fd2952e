package state

import (
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// rotationBasisLevel is the feature level that introduced CancelRotation.Number, and the Basis of
// RotateIssuer and RotateKey.
const rotationBasisLevel uint64 = 7

// RotateIssuer publishes the next version of an issuer's key. The version is pending, and does not sign, until the
// issuer's lead time has passed. The command also increments the issuer's revision. Result: *Issuer.
type RotateIssuer struct {
	Issuer  string            `codec:"i"`
	Version stored.KeyVersion `codec:"v"`
	KeySize uint32            `codec:"z,omitempty"` // size in bytes of an imported HMAC key
	Basis                     // for an automatic rotation: hash of the issuer whose period made it due
}

func (c *RotateIssuer) apply(tx *txn) error {
	old, oldKey, err := tx.issuerKey(c.Issuer)
	if err != nil {
		return err
	}
	if err := checkBasis(c.Basis, old); err != nil {
		return err
	}
	if latest := tx.version(oldKey, oldKey.Latest); latest != nil && latest.State == stored.Pending {
		return stateerr.ErrRotationPending
	}
	i, k, v := *old, *oldKey, c.Version
	if err := k.CheckNext(&v); err != nil {
		return err
	}
	if v.Imported && tx.kidTaken(&k, v.KID) {
		return stateerr.ErrKIDTaken
	}
	if v.Imported {
		if err := tx.checkBans(&i, &v); err != nil {
			return err
		}
	}
	if k.Imported = v.Imported; c.KeySize != 0 {
		k.KeySize = c.KeySize
	}
	v.MarkPending(tx.next.Time, i.LeadTime(tx.next.Time))
	k.Signer, k.Latest = k.SignerNumber(), v.Number
	tx.putVersion(&v)
	if v.Imported && tx.atLevel(2) {
		tx.extendRevokedBefore(&i)
	}
	tx.putKey(&k)
	tx.putIssuer(&i)
	return nil
}

func (c *RotateIssuer) replayResult(tx *txn) any { return tx.issuerResult(c.Issuer) }

func (c *RotateIssuer) minLevel() uint64 {
	return max(c.Version.MinLevel(), levelIf(c.Sum != nil, rotationBasisLevel))
}

func (c *RotateIssuer) downgrade(level uint64) Command {
	older := *c
	older.Version.DropFieldsAbove(level)
	if level < rotationBasisLevel {
		older.Basis = Basis{}
	}
	return &older
}

// ActivateIssuer makes the pending version the signing version once its lead time is over, and
// retires the previous one. Result: *Issuer.
type ActivateIssuer struct {
	Issuer string `codec:"i"`
	Number uint32 `codec:"v"`
}

func (c *ActivateIssuer) apply(tx *txn) error {
	old, oldKey, err := tx.issuerKey(c.Issuer)
	if err != nil {
		return err
	}
	v := tx.version(oldKey, c.Number)
	switch {
	case v == nil || v.State != stored.Pending:
		return stateerr.ErrNotPending
	case tx.next.Time < v.ActiveAt:
		return stateerr.ErrTooEarly
	}
	i, k := *old, *oldKey
	tx.activate(&i, &k, v)
	tx.putKey(&k)
	tx.putIssuer(&i)
	return nil
}

// CancelRotation destroys the pending version. Its number is not reused. Result: *Issuer.
type CancelRotation struct {
	Issuer string `codec:"i"`
	Number uint32 `codec:"v,omitempty"` // the version that the request saw pending; 0 for whichever is
}

func (c *CancelRotation) apply(tx *txn) error {
	old, oldKey, err := tx.issuerKey(c.Issuer)
	if err != nil {
		return err
	}
	v := tx.version(oldKey, oldKey.Latest)
	if v == nil || v.State != stored.Pending {
		return stateerr.ErrNotPending
	}
	if c.Number != 0 && c.Number != v.Number {
		return stateerr.ErrNotPending
	}
	i, k := *old, *oldKey
	tx.destroyVersion(&k, v)
	tx.putKey(&k)
	tx.putIssuer(&i)
	return nil
}

func (c *CancelRotation) replayResult(tx *txn) any { return tx.issuerResult(c.Issuer) }

func (c *CancelRotation) minLevel() uint64 { return levelIf(c.Number != 0, rotationBasisLevel) }

func (c *CancelRotation) downgrade(uint64) Command { return &CancelRotation{Issuer: c.Issuer} }

// UnpublishVersion removes a retired or compromised version from the JWKS and erases its private
// key, once all its tokens have expired. Result: *Issuer.
type UnpublishVersion struct {
	Issuer string `codec:"i"`
	Number uint32 `codec:"v"`
}

func (c *UnpublishVersion) apply(tx *txn) error {
	old, oldKey, err := tx.issuerKey(c.Issuer)
	if err != nil {
		return err
	}
	v := tx.version(oldKey, c.Number)
	switch {
	case v == nil:
		return stateerr.ErrKeyMissing
	case v.RemoveAt == 0 || !v.State.MayBecome(stored.Destroyed) || v.State == stored.Pending:
		return stateerr.ErrBadMove
	case tx.next.Time < v.RemoveAt:
		return stateerr.ErrTooEarly
	}
	i, k := *old, *oldKey
	tx.destroyVersion(&k, v)
	tx.putKey(&k)
	tx.putIssuer(&i)
	return nil
}

// CompromiseVersion marks a key version as compromised. A compromised signing version is replaced at once by the pending
// version. If no version is pending, the command's Next field supplies the replacement. Result: *Issuer.
type CompromiseVersion struct {
	Issuer string             `codec:"i"`
	Number uint32             `codec:"v"`
	Next   *stored.KeyVersion `codec:"x,omitempty"`
}

func (c *CompromiseVersion) apply(tx *txn) error {
	old, oldKey, err := tx.issuerKey(c.Issuer)
	if err != nil {
		return err
	}
	i, k := *old, *oldKey
	v := tx.version(&k, c.Number)
	switch {
	case v == nil:
		return stateerr.ErrKeyMissing
	case !v.State.MayBecome(stored.Compromised):
		return stateerr.ErrBadMove
	}
	var next *stored.KeyVersion
	if v.Number == k.SignerNumber() {
		if next = tx.version(&k, k.Latest); next == nil || next.State != stored.Pending {
			if c.Next == nil {
				return stateerr.ErrNoNextVersion
			}
			made := *c.Next
			if err := k.CheckNext(&made); err != nil {
				return err
			}
			made.MarkPending(tx.next.Time, 0)
			next, k.Latest, k.Imported = &made, made.Number, false
		}
	}
	bad := *v
	bad.State, bad.Compromised, bad.RemoveAt = stored.Compromised, tx.next.Time, tx.next.Time+tx.next.Lifetime(&i, v)
	if v.RemoveAt != 0 {
		bad.RemoveAt = v.RemoveAt // a removal time means that v had already stopped signing, so it need not be extended
	}
	tx.putVersion(&bad)
	tx.banKID(&i, &bad)
	if next != nil {
		tx.activate(&i, &k, next)
	}
	tx.putKey(&k)
	tx.putIssuer(&i)
	return nil
}

func (c *CompromiseVersion) replayResult(tx *txn) any { return tx.issuerResult(c.Issuer) }

// activate makes v the signing version and retires the previous one.
func (tx *txn) activate(i *stored.Issuer, k *stored.Key, v *stored.KeyVersion) {
	if before := tx.version(k, k.SignerNumber()); before != nil && before.Number != v.Number {
		tx.retire(i, before)
	}
	next := *v
	next.State, next.Activated = stored.Active, tx.next.Time
	tx.putVersion(&next)
	k.Signer = next.Number
	i.Marks = i.BaseMarks()
	tx.profiles.Root().WalkPrefix(stored.ProfilePath(i.Name, ""), func(_ []byte, p *stored.Profile) bool {
		i.Marks = i.Marks.Max(stored.Marks{TTL: p.MaxTTL, NotBefore: p.MaxNBF})
		return false
	})
}

// retire stops a version from signing. A suspended version stays suspended and becomes retired when
// it is re-enabled.
func (tx *txn) retire(i *stored.Issuer, v *stored.KeyVersion) {
	switch v.State {
	case stored.Active, stored.Suspended:
	default:
		return
	}
	r := *v
	if r.State == stored.Active {
		r.State = stored.Retired
	}
	r.Retired, r.RemoveAt = tx.next.Time, tx.next.Time+tx.next.Lifetime(i, v)
	tx.putVersion(&r)
}

// postponeRemovals keeps an issuer's retired key versions in the JWKS longer, by the given number of nanoseconds. Call it when
// the issuer's leeway is raised, because expired tokens are then accepted longer.
func (tx *txn) postponeRemovals(i *stored.Issuer, more int64) {
	for _, v := range tx.versionsOf(i.Mount, i.Name) {
		if v.RemoveAt != 0 && v.State != stored.Destroyed {
			later := *v
			later.RemoveAt += more
			tx.putVersion(&later)
		}
	}
}

// destroyVersion erases a version's private key but keeps its metadata. Once the key has more than keepDestroyed versions, the
// oldest destroyed versions are dropped entirely.
func (tx *txn) destroyVersion(k *stored.Key, v *stored.KeyVersion) {
	tx.erase(v)
	all := tx.versionsOf(k.Mount, k.Name)
	excess := len(all) - keepDestroyed
	for i := 0; i < len(all) && excess > 0; i++ {
		if all[i].State == stored.Destroyed {
			tx.versions.Delete(stored.AppendVersionPath(nil, k.Mount, k.Name, all[i].Number))
			all = append(all[:i], all[i+1:]...)
			i, excess = i-1, excess-1
		}
	}
	k.MinAvailable = max(k.MinAvailable, all[0].Number) // all[0] exists: the loop above never removes every version
	k.MinDecryption = max(k.MinDecryption, k.MinAvailable)
}
