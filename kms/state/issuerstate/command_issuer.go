package issuerstate

import (
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// CreateIssuer creates an issuer and its key. The first version is active immediately. Result:
// *Issuer.
type CreateIssuer struct {
	Issuer  Issuer              `codec:"i"`
	Key     keystate.Key        `codec:"k"`
	Version keystate.KeyVersion `codec:"v"`
}

func (c *CreateIssuer) Apply(tx *Txn) error {
	i, k, v := c.Issuer, c.Key, c.Version
	if m := tx.Mounts.Live(i.Mount); m == nil {
		return stateerr.ErrMountMissing
	} else if m.Path != mounts.IssuerMount && tx.AtLevel(feature.Mounts) {
		return stateerr.ErrStale // the mount moved after the request read it
	}
	if err := tx.CheckNotForeign(i.Name, i.URL); err != nil {
		return err
	}
	if _, exists := tx.issuers.Get([]byte(i.Name)); exists {
		return stateerr.ErrIssuerExists
	}
	if !i.Outbound && tx.IssuerURLTaken(i.URL) {
		return stateerr.ErrIssuerTaken
	}
	if tx.Key(k.Mount, k.Name) != nil {
		return stateerr.ErrKeyExists
	}
	first := tx.FirstVersion(k.Mount, k.Name)
	lost := tx.Claims().Readopts(&v)
	numberFits := v.Number == first || lost != nil
	if !numberFits || v.Mount != k.Mount || v.Name != k.Name || v.Type != k.Type {
		return stateerr.ErrVersionConflict
	}
	if err := tx.checkNewVersion(&i, &v); err != nil {
		return err
	}
	if k.Mount != i.Mount || k.Name != i.Name || k.Issuer != i.Name || i.UUID == "" || i.MaxAge <= 0 {
		return stateerr.Corruptf("issuer %s is incomplete or does not match its key", i.Name)
	}
	if lost != nil {
		return c.readopt(tx, lost)
	}

	i = c.newIssuer(tx)
	k.Latest, k.MinAvailable, k.MinDecryption, k.Outbound = first, first, first, i.Outbound
	// No verifier has cached a JWKS yet, so the first version can sign immediately.
	v.State, v.Activated, v.Created, k.Created = keystate.Active, tx.Time, tx.Time, tx.Time
	k.NoteActivation(&v)
	tx.putNewVersion(&i, &v)
	tx.PutKey(&k)
	tx.PutIssuer(&i)
	return nil
}

// newIssuer returns the command's issuer with the fields that the state machine sets.
func (c *CreateIssuer) newIssuer(tx *Txn) Issuer {
	i := c.Issuer
	i.Created = tx.Time
	i.Revision = 0
	i.Marks = i.BaseMarks()
	i.Deleted = 0
	i.ByURL = tx.AtLevel(feature.RevocationsByURL) && !i.Outbound
	return i
}

// putNewVersion stores a version that a command adds to the key of i.
func (tx *Txn) putNewVersion(i *Issuer, v *keystate.KeyVersion) {
	tx.PutVersion(v)

	if v.MayHaveSignedElsewhere() && tx.AtLevel(feature.FormerTTL) && !i.Outbound {
		tx.extendRevokedBefore(i) // existing revocations must outlast the tokens that the imported key signed
	}
	if v.Device != nil {
		tx.reserveKey(i.Outbound, v) // if the issuer is lost, it must not come back as the other kind
	}
}

func (c *CreateIssuer) ReplayResult(tx *Txn) any { return stored.Result(tx.Issuer(c.Issuer.Name)) }

func (c *CreateIssuer) MinLevel() uint64 {
	return max(c.Key.MinLevel(), c.Version.MinLevel(),
		stored.LevelIf(c.Issuer.AuthorizationEndpoint != "", feature.OAuth),
		stored.LevelIf(c.Issuer.Outbound, feature.OutboundIssuers),
		stored.LevelIf(c.Issuer.EndSessionEndpoint != "", feature.EndSessionEndpoint))
}

func (c *CreateIssuer) Downgrade(level uint64) stored.Command {
	older := *c
	older.Version.DropFieldsAbove(level)
	return &older
}

// ConfigIssuer updates an issuer's settings. Nil fields are left unchanged. The new values were validated against the
// current settings, so the Basis field holds a hash of the issuer to detect concurrent changes. Result: *Issuer.
type ConfigIssuer struct {
	Name            string  `codec:"n"`
	JWKSURI         *string `codec:"j,omitempty"`
	MaxAge          *int64  `codec:"x,omitempty"`
	Leeway          *int64  `codec:"l,omitempty"`
	Lead            *int64  `codec:"d,omitempty"`
	Period          *int64  `codec:"p,omitempty"`
	DeletionAllowed *bool   `codec:"b,omitempty"`
	Authorization   *string `codec:"a,omitempty"` // the authorization endpoint; needs feature.OAuth
	EndSession      *string `codec:"e,omitempty"` // the end session endpoint; needs feature.EndSessionEndpoint
	stored.Basis
}

func (c *ConfigIssuer) Apply(tx *Txn) error {
	old, err := tx.liveIssuer(c.Name)
	if err != nil {
		return err
	}
	if err := stored.CheckBasis(c.Basis, old); err != nil {
		return err
	}
	i := *old
	if c.MaxAge != nil {
		if *c.MaxAge < i.MaxAge {
			i.LowerMaxAge(tx.Time)
		}
		i.MaxAge = *c.MaxAge
	}
	stored.SetIfPresent(&i.Leeway, c.Leeway)
	stored.SetIfPresent(&i.Lead, c.Lead)
	stored.SetIfPresent(&i.Period, c.Period)
	stored.SetIfPresent(&i.JWKSURI, c.JWKSURI)
	stored.SetIfPresent(&i.AuthorizationEndpoint, c.Authorization)
	stored.SetIfPresent(&i.EndSessionEndpoint, c.EndSession)
	stored.SetIfPresent(&i.DeletionAllowed, c.DeletionAllowed)
	if i.MaxAge <= 0 || i.Lead < 2*i.MaxAge {
		return stateerr.ErrBadLead
	}
	if more := i.Leeway - i.Marks.Leeway; more > 0 {
		tx.postponeRemovals(&i, stored.Nanos(more))
	}
	i.Marks = i.Marks.Max(i.BaseMarks())
	tx.PutIssuer(&i)
	return nil
}

func (c *ConfigIssuer) ReplayResult(tx *Txn) any { return stored.Result(tx.Issuer(c.Name)) }

func (c *ConfigIssuer) MinLevel() uint64 {
	return max(c.Basis.MinLevel(), stored.LevelIf(c.Authorization != nil, feature.OAuth),
		stored.LevelIf(c.EndSession != nil, feature.EndSessionEndpoint))
}

func (c *ConfigIssuer) Downgrade(level uint64) stored.Command {
	d := *c
	if level < feature.Basis {
		d.Basis = stored.Basis{}
	}
	return &d
}

// DeleteIssuer takes an issuer and its key out of use. Both are destroyed after the grace period.
// Result: *Issuer.
type DeleteIssuer struct {
	Name         string `codec:"n"`
	Grace        int64  `codec:"g,omitempty"` // grace period in nanoseconds
	stored.Basis        // hash of the mount settings that Grace was validated against, to detect a later change
}

func (c *DeleteIssuer) Apply(tx *Txn) error {
	old, oldKey, err := tx.IssuerKey(c.Name)
	if err != nil {
		return err
	}
	if err := stored.CheckBasis(c.Basis, tx.Mounts.Live(old.Mount)); err != nil {
		return err
	}
	if !old.DeletionAllowed {
		return stateerr.ErrDeletionNotAllowed
	}
	destroyAt := tx.Time + max(c.Grace, 0)
	if destroyAt < tx.Time {
		return stateerr.Corruptf("grace period of %d nanoseconds overflows", c.Grace)
	}
	i := *old
	i.Deleted = tx.Time
	tx.SetDeletion(oldKey, tx.Time, destroyAt)
	tx.PutIssuer(&i)
	return nil
}

func (c *DeleteIssuer) MinLevel() uint64 { return stored.LevelIf(c.Sum != nil, feature.MountBasis) }

func (c *DeleteIssuer) Downgrade(uint64) stored.Command { d := *c; d.Basis = stored.Basis{}; return &d }

// UndeleteIssuer restores a deleted issuer. Result: *Issuer.
type UndeleteIssuer struct {
	Name string `codec:"n"`
}

func (c *UndeleteIssuer) Apply(tx *Txn) error {
	old, ok := tx.issuers.Get([]byte(c.Name))
	if !ok {
		return stateerr.ErrIssuerMissing
	}
	oldKey := tx.Key(old.Mount, old.Name)
	if oldKey == nil || old.Deleted == 0 || oldKey.Deleted == 0 {
		return stateerr.ErrKeyNotDeleted
	}
	i := *old
	i.Deleted = 0
	tx.SetDeletion(oldKey, 0, 0)
	tx.PutIssuer(&i)
	return nil
}

// PutProfile writes an issuer's profile. Its Basis is a hash of the profile being replaced. Result: *Issuer.
type PutProfile struct {
	Profile Profile `codec:"p"`
	stored.Basis
}

func (c *PutProfile) Apply(tx *Txn) error {
	old, err := tx.liveIssuer(c.Profile.Issuer)
	if err != nil {
		return err
	}
	p, i := c.Profile, *old
	p.Created, p.Updated = tx.Time, tx.Time
	path := ProfilePath(p.Issuer, p.Name)
	before, exists := tx.profiles.Get(path)
	if err := stored.CheckBasis(c.Basis, before); err != nil {
		return err
	}
	if exists {
		p.Created = before.Created
	}
	i.Marks = i.Marks.Max(keystate.Marks{TTL: p.MaxTTL, NotBefore: p.MaxNBF})
	tx.profiles.Insert(path, &p)
	tx.PutIssuer(&i)
	return nil
}

func (c *PutProfile) MinLevel() uint64 {
	return max(c.Basis.MinLevel(), stored.LevelIf(c.Profile.OpenID, feature.IDTokens))
}

func (c *PutProfile) Downgrade(level uint64) stored.Command {
	d := *c
	if d.Profile.OpenID = false; level < feature.Basis {
		d.Basis = stored.Basis{}
	}
	return &d
}

// DeleteProfile removes a profile. Result: *Issuer.
type DeleteProfile struct {
	Issuer string `codec:"i"`
	Name   string `codec:"n"`
}

func (c *DeleteProfile) Apply(tx *Txn) error {
	old, err := tx.liveIssuer(c.Issuer)
	if err != nil {
		return err
	}
	if _, existed := tx.profiles.Delete(ProfilePath(c.Issuer, c.Name)); !existed {
		return stateerr.ErrProfileMissing
	}
	i := *old // do not lower the token lifetime bounds in i.Marks: the profile's tokens may still be valid
	tx.PutIssuer(&i)
	return nil
}
