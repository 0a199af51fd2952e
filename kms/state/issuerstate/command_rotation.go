package issuerstate

import (
	"cmp"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// RotateIssuer publishes the next version of an issuer's key. The version is pending, and does not sign, until the
// issuer's lead time has passed or, for an outbound issuer, an operator activates it. A device version skips the lead
// time if no other version can sign. The command also readopts a lost device version. Result: *Issuer.
type RotateIssuer struct {
	Issuer       string              `codec:"i"`
	Version      keystate.KeyVersion `codec:"v"`
	KeySize      uint32              `codec:"z,omitempty"` // size in bytes of an HMAC key that is imported, or of another algorithm
	stored.Basis                     // for an automatic rotation: hash of the issuer whose period made it due
}

func (c *RotateIssuer) Apply(tx *Txn) error {
	old, oldKey, err := tx.IssuerKey(c.Issuer)
	if err != nil {
		return err
	}
	if err := stored.CheckBasis(c.Basis, old); err != nil {
		return err
	}
	if latest := tx.VersionOf(oldKey, oldKey.Latest); latest != nil && latest.State == keystate.Pending {
		return stateerr.ErrRotationPending
	}
	if lost := tx.Claims().Readopts(&c.Version); lost != nil {
		return c.readopt(tx, *old, *oldKey, lost)
	}

	i, k, v := *old, *oldKey, c.Version
	if err := k.CheckNext(&v); err != nil {
		return err
	}
	if err := tx.checkNewVersion(&i, &v); err != nil {
		return err
	}
	if k.Imported = v.Imported; c.KeySize != 0 {
		k.KeySize = c.KeySize
	}
	if v.MarkPending(tx.Time, i.LeadTime(tx.Time)); i.Outbound {
		v.ActiveAt = 0
	}
	k.Signer, k.Latest = k.SignerNumber(), v.Number
	tx.putNewVersion(&i, &v)

	if v.Device != nil && !i.Outbound && !tx.HasSigner(&k) { // waiting would only prolong the outage
		v.ActiveAt = tx.Time
		tx.activate(&i, &k, &v)
	}
	tx.PutKey(&k)
	tx.PutIssuer(&i)
	return nil
}

func (c *RotateIssuer) ReplayResult(tx *Txn) any { return stored.Result(tx.Issuer(c.Issuer)) }

func (c *RotateIssuer) MinLevel() uint64 {
	return max(c.Version.MinLevel(), stored.LevelIf(c.Sum != nil, feature.RotationBasis))
}

func (c *RotateIssuer) Downgrade(level uint64) stored.Command {
	older := *c
	older.Version.DropFieldsAbove(level)
	if level < feature.RotationBasis {
		older.Basis = stored.Basis{}
	}
	return &older
}

// ActivateIssuer makes the pending version the signing version once its lead time is over, and
// retires the previous one. For an outbound issuer it takes an active version too, at any time, and
// retires nothing. Result: *Issuer.
type ActivateIssuer struct {
	Issuer string `codec:"i"`
	Number uint32 `codec:"v"`
}

func (c *ActivateIssuer) Apply(tx *Txn) error {
	old, oldKey, err := tx.IssuerKey(c.Issuer)
	if err != nil {
		return err
	}
	v := tx.VersionOf(oldKey, c.Number)
	switch {
	case old.Outbound && (v == nil || v.State != keystate.Pending && v.State != keystate.Active):
		return stateerr.ErrBadMove
	case old.Outbound:
	case v == nil || v.State != keystate.Pending:
		return stateerr.ErrNotPending
	case tx.Time < v.ActiveAt:
		return stateerr.ErrTooEarly
	}
	i, k := *old, *oldKey
	tx.activate(&i, &k, v)
	tx.PutKey(&k)
	tx.PutIssuer(&i)
	return nil
}

func (c *ActivateIssuer) ReplayResult(tx *Txn) any { return stored.Result(tx.Issuer(c.Issuer)) }

// CancelRotation destroys the pending version. Its number is not reused. Result: *Issuer.
type CancelRotation struct {
	Issuer string `codec:"i"`
	Number uint32 `codec:"v,omitempty"` // the version that the request saw pending; 0 for whichever is
}

func (c *CancelRotation) Apply(tx *Txn) error {
	old, oldKey, err := tx.IssuerKey(c.Issuer)
	if err != nil {
		return err
	}
	v := tx.VersionOf(oldKey, oldKey.Latest)
	if v == nil || v.State != keystate.Pending {
		return stateerr.ErrNotPending
	}
	if c.Number != 0 && c.Number != v.Number {
		return stateerr.ErrNotPending
	}
	i, k := *old, *oldKey
	tx.DestroyVersion(&k, v)
	tx.PutKey(&k)
	tx.PutIssuer(&i)
	return nil
}

func (c *CancelRotation) ReplayResult(tx *Txn) any { return stored.Result(tx.Issuer(c.Issuer)) }

func (c *CancelRotation) MinLevel() uint64 {
	return stored.LevelIf(c.Number != 0, feature.RotationBasis)
}

func (c *CancelRotation) Downgrade(uint64) stored.Command { return &CancelRotation{Issuer: c.Issuer} }

// UnpublishVersion removes a retired or compromised version from the JWKS and erases its private
// key, once all its tokens have expired. Result: *Issuer.
type UnpublishVersion struct {
	Issuer string `codec:"i"`
	Number uint32 `codec:"v"`
}

func (c *UnpublishVersion) Apply(tx *Txn) error {
	old, oldKey, err := tx.IssuerKey(c.Issuer)
	if err != nil {
		return err
	}
	v := tx.VersionOf(oldKey, c.Number)
	switch {
	case v == nil:
		return stateerr.ErrKeyMissing
	case v.RemoveAt == 0 || !v.State.MayBecome(keystate.Destroyed) || v.State == keystate.Pending:
		return stateerr.ErrBadMove
	case tx.Time < v.RemoveAt:
		return stateerr.ErrTooEarly
	}
	i, k := *old, *oldKey
	tx.DestroyVersion(&k, v)
	tx.PutKey(&k)
	tx.PutIssuer(&i)
	return nil
}

// CompromiseVersion marks a key version as compromised. A compromised signing version is replaced at once by the pending
// version. If no version is pending, the command's Next field supplies the replacement. An outbound issuer gets none,
// since its partner would not know it. Nor does an issuer on a device, which stops signing until its next adoption.
// Result: *Issuer.
type CompromiseVersion struct {
	Issuer string               `codec:"i"`
	Number uint32               `codec:"v"`
	Next   *keystate.KeyVersion `codec:"x,omitempty"`
}

func (c *CompromiseVersion) Apply(tx *Txn) error {
	old, oldKey, err := tx.IssuerKey(c.Issuer)
	if err != nil {
		return err
	}
	i, k := *old, *oldKey
	v := tx.VersionOf(&k, c.Number)
	switch {
	case v == nil:
		return stateerr.ErrKeyMissing
	case v.MayReportLeak() && tx.AtLevel(feature.DestroyedVersionLeaks):
		leaked := *v
		leaked.Compromised = tx.Time
		tx.PutVersion(&leaked)
		tx.banKID(&i, &leaked)
		tx.PutIssuer(&i)
		return nil
	case !v.State.MayBecome(keystate.Compromised):
		return stateerr.ErrBadMove
	}
	var next *keystate.KeyVersion
	if v.Number == k.SignerNumber() && !i.Outbound {
		if latest := tx.VersionOf(&k, k.Latest); latest != nil && latest.State == keystate.Pending {
			next = latest
		} else if !k.OnDevice() {
			if c.Next == nil {
				return stateerr.ErrNoNextVersion
			}
			made := *c.Next
			if err := k.CheckNext(&made); err != nil {
				return err
			}
			made.MarkPending(tx.Time, 0)
			next, k.Latest, k.Imported = &made, made.Number, false
		}
	}
	bad := *v
	bad.State, bad.Compromised, bad.RemoveAt = keystate.Compromised, tx.Time, tx.Time+i.Lifetime(tx.Membership.Level, v)
	if v.RemoveAt != 0 || i.Outbound {
		bad.RemoveAt = v.RemoveAt // v had already stopped signing, or stays until an operator destroys it
	}
	tx.PutVersion(&bad)
	tx.banKID(&i, &bad)
	if next != nil {
		tx.activate(&i, &k, next)
	}
	tx.PutKey(&k)
	tx.PutIssuer(&i)
	return nil
}

func (c *CompromiseVersion) MinLevel() uint64 {
	if c.Next == nil {
		return 0
	}
	return c.Next.MinLevel()
}

func (c *CompromiseVersion) Downgrade(uint64) stored.Command { return c } // without its fields it would be another key

func (c *CompromiseVersion) ReplayResult(tx *Txn) any { return stored.Result(tx.Issuer(c.Issuer)) }

// activate makes v the signing version and retires the previous one.
func (tx *Txn) activate(i *Issuer, k *keystate.Key, v *keystate.KeyVersion) {
	if before := tx.VersionOf(k, k.SignerNumber()); before != nil && before.Number != v.Number {
		tx.Retire(i, before)
	}
	next := *v
	if next.State, next.Activated = keystate.Active, tx.Time; i.Outbound {
		next.ActiveAt, next.Activated = tx.Time, cmp.Or(v.Activated, tx.Time)
	}
	tx.PutVersion(&next)
	k.NoteActivation(v)
	if k.Signer = next.Number; i.Outbound {
		return // no removal time takes over from the marks
	}
	i.Marks = i.BaseMarks()
	for _, p := range btree.Values(tx.ProfileTree, ProfilePath(i.Name, "")) {
		i.Marks = i.Marks.Max(keystate.Marks{TTL: p.MaxTTL, NotBefore: p.MaxNBF})
	}
}

// Retire stops a version from signing. A suspended version stays suspended and becomes retired when
// it is re-enabled. An outbound issuer's version is left alone: only an operator retires it.
func (tx *Txn) Retire(i *Issuer, v *keystate.KeyVersion) {
	if i.Outbound || v.State != keystate.Active && v.State != keystate.Suspended {
		return
	}
	r := *v
	if r.State == keystate.Active {
		r.State = keystate.Retired
	}
	r.Retired, r.RemoveAt = tx.Time, tx.Time+i.Lifetime(tx.Membership.Level, v)
	tx.PutVersion(&r)
}

// postponeRemovals keeps an issuer's retired key versions in the JWKS longer, by the given number of nanoseconds. Call it when
// the issuer's leeway is raised, because expired tokens are then accepted longer.
func (tx *Txn) postponeRemovals(i *Issuer, more int64) {
	for _, v := range tx.VersionsOf(i.Mount, i.Name) {
		if v.RemoveAt != 0 && v.State != keystate.Destroyed {
			later := *v
			later.RemoveAt += more
			tx.PutVersion(&later)
		}
	}
}

// DestroyVersion erases a version's private key but keeps its metadata. Once the key has more than KeepDestroyed versions, the
// oldest destroyed versions are dropped entirely.
func (tx *Txn) DestroyVersion(k *keystate.Key, v *keystate.KeyVersion) {
	tx.Erase(v)
	all := tx.VersionsOf(k.Mount, k.Name)
	excess := len(all) - KeepDestroyed
	for i := 0; i < len(all) && excess > 0; i++ {
		if all[i].State == keystate.Destroyed {
			tx.reserveKey(k.Outbound, all[i])
			tx.DropVersion(k, all[i].Number)
			all = append(all[:i], all[i+1:]...)
			i, excess = i-1, excess-1
		}
	}
	k.MinAvailable = max(k.MinAvailable, all[0].Number) // all[0] exists: the loop above never removes every version
	k.MinDecryption = max(k.MinDecryption, k.MinAvailable)
}

// Once an issuer's key has more than KeepDestroyed versions, the records of its oldest destroyed versions are dropped.
const KeepDestroyed = 64

// RetiredIfDue returns a retired copy of a pending version whose activation time has passed. The lost cluster may have used
// that version, so it must be kept for decryption and verification. Other versions are returned unchanged. The argument i is
// the issuer named v.Name, or nil. An outbound issuer's version may have been activated at any time, and its partner may know
// no other, so it becomes active without becoming the signer.
func (tx *Txn) RetiredIfDue(i *Issuer, v *keystate.KeyVersion) *keystate.KeyVersion {
	if v.State != keystate.Pending || tx.Time < v.ActiveAt {
		return v
	}
	r := *v
	if i != nil && i.Mount == v.Mount && i.Outbound {
		r.State = v.StateWhenEnabled()
		return &r
	}
	r.State, r.Activated = keystate.Retired, v.ActiveAt
	if r.Retired == 0 { // the tombstones supplied no retirement time
		r.Retired = tx.Time
	}
	if i != nil && i.Mount == v.Mount && r.RemoveAt == 0 {
		r.RemoveAt = tx.Time + i.Lifetime(tx.Membership.Level, v)
	}
	return &r
}
