package keystate

import (
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// CreateKey stores a key with its first version, or a lost key with a readopted device version. Result: *Key.
type CreateKey struct {
	Key     Key        `codec:"k"`
	Version KeyVersion `codec:"v"`
}

func (c *CreateKey) Apply(tx *Txn) error {
	if tx.Mounts.Live(c.Key.Mount) == nil {
		return stateerr.ErrMountMissing
	}
	path := AppendKeyPath(nil, c.Key.Mount, c.Key.Name)
	if old, exists := tx.keys.Get(path); exists {
		switch {
		case old.Issuer != "":
			return stateerr.ErrKeyBound
		case old.Deleted != 0:
			return stateerr.ErrKeyDeleted
		}
		return stateerr.ErrKeyExists
	}

	if c.Version.Mount != c.Key.Mount || c.Version.Name != c.Key.Name || c.Version.Type != c.Key.Type {
		return stateerr.ErrVersionConflict
	}
	if lost := tx.Claims().Readopts(&c.Version); lost != nil {
		return c.readopt(tx, lost)
	}

	first := tx.FirstVersion(c.Key.Mount, c.Key.Name)
	if c.Version.Number != first {
		return stateerr.ErrVersionConflict
	}
	if tx.KeyBanned(&c.Version) {
		return stateerr.ErrKeyCompromised
	}
	k, v := c.Key, c.Version
	k.Latest, k.MinAvailable, k.MinDecryption, k.MinEncryption = first, first, first, 0
	k.Created, v.Created = tx.Time, tx.Time
	k.NoteActivation(&v)
	tx.PutVersion(&v)
	tx.putKeyResult(&k)
	return nil
}

func (c *CreateKey) ReplayResult(tx *Txn) any { return stored.Result(tx.Key(c.Key.Mount, c.Key.Name)) }

func (c *CreateKey) MinLevel() uint64 {
	if level := max(c.Key.MinLevel(), c.Version.MinLevel()); level >= feature.VaultTransit {
		return level
	}
	return 0
}

func (c *CreateKey) Downgrade(uint64) stored.Command { return c } // without its new fields it would be another key

// RotateKey adds the next version of a transit key, or readopts a lost device version. Result: *Key.
type RotateKey struct {
	Version      KeyVersion `codec:"v"`
	KeySize      uint32     `codec:"z,omitempty"` // size in bytes of an imported HMAC key
	NoLead       bool       `codec:"i,omitempty"` // skip the lead time, because the default version is compromised
	Approval     string     `codec:"a,omitempty"` // the ID of the request that approves a device version
	stored.Basis            // for an automatic rotation: hash of the key that was due
}

func (c *RotateKey) Apply(tx *Txn) error {
	old, err := tx.TransitKey(c.Version.Mount, c.Version.Name)
	if err != nil {
		return err
	}
	if err := stored.CheckBasis(c.Basis, old); err != nil {
		return err
	}

	lost := tx.Claims().Readopts(&c.Version)
	numberFits := c.Version.Number == old.Latest+1 || lost != nil
	if !numberFits || c.Version.Type != old.Type {
		return stateerr.ErrVersionConflict
	}
	if latest := tx.VersionOf(old, old.Latest); latest != nil && latest.State == Pending {
		return stateerr.ErrRotationPending
	}
	if lost != nil {
		return c.readopt(tx, *old, lost)
	}

	k, v := *old, c.Version
	if v.Device == nil { // any key may move to a device, and its settings change only when that version becomes active
		if err := k.AcceptOrigin(v.Imported, c.KeySize); err != nil {
			return err
		}
	}
	if tx.KeyBanned(&v) {
		return stateerr.ErrKeyCompromised
	}
	if tx.JWTKIDConflict(&v) != nil {
		return stateerr.ErrVersionConflict
	}
	if k.Lead > 0 && !c.NoLead {
		v.MarkPending(tx.Time, stored.Nanos(k.Lead))
		k.Signer = k.SignerNumber()
	} else {
		v.Created, k.Signer = tx.Time, 0
		k.NoteActivation(&v)
	}
	k.Latest = v.Number
	tx.PutVersion(&v)
	tx.putKeyResult(&k)
	return nil
}

func (c *RotateKey) ReplayResult(tx *Txn) any {
	return stored.Result(tx.Key(c.Version.Mount, c.Version.Name))
}

func (c *RotateKey) MinLevel() uint64 {
	return max(stored.LevelIf(c.Version.MinLevel() >= feature.VaultTransit, c.Version.MinLevel()),
		stored.LevelIf(c.Sum != nil, feature.RotationBasis), stored.LevelIf(c.NoLead, feature.EarlyActivation),
		stored.LevelIf(c.Approval != "", feature.DeviceKeys))
}

// Downgrade keeps the version's fields, as for CreateKey.
func (c *RotateKey) Downgrade(level uint64) stored.Command {
	d := *c
	if level < feature.EarlyActivation {
		d.NoLead = false
	}
	if level < feature.RotationBasis {
		d.Basis = stored.Basis{}
	}
	return &d
}

// ConfigKey updates a key's settings. Nil fields are left unchanged. Result: *Key.
type ConfigKey struct {
	Mount           string  `codec:"m"`
	Name            string  `codec:"n"`
	MinDecryption   *uint32 `codec:"d"`
	MinEncryption   *uint32 `codec:"e"`
	DeletionAllowed *bool   `codec:"x"`
	AutoRotate      *int64  `codec:"r"`
	Lead            *int64  `codec:"l,omitempty"`

	// These need feature level 10.
	Description *string           `codec:"s,omitempty"`
	Owner       *string           `codec:"o,omitempty"`
	SetTags     bool              `codec:"g,omitempty"` // replace the tags with Tags
	Tags        map[string]string `codec:"t,omitempty"`

	LatestIsSigning *bool `codec:"i,omitempty"` // needs feature level 12
	PublicJWKS      *bool `codec:"p,omitempty"` // needs feature level 13
}

func (c *ConfigKey) Apply(tx *Txn) error {
	old, err := tx.TransitKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	k := *old
	if c.MinDecryption != nil {
		k.MinDecryption = max(*c.MinDecryption, k.MinAvailable)
		if *c.MinDecryption != 0 && tx.AtLevel(feature.MinDecryptionOfRecreatedKeys) && k.MinAvailable == tx.FirstVersion(k.Mount, k.Name) {
			// A recreated key continues its predecessor's version numbers, so MinAvailable can exceed 1 although
			// nothing was trimmed. In that case, store the requested value even if it is below MinAvailable.
			k.MinDecryption = *c.MinDecryption
		}
	}
	stored.SetIfPresent(&k.MinEncryption, c.MinEncryption)
	// The minimum versions must not exclude the signing version.
	if k.MinDecryption > k.SignerNumber() || k.MinEncryption > k.SignerNumber() ||
		k.MinEncryption != 0 && k.MinEncryption < k.MinDecryption {
		return stateerr.ErrBadMinimum
	}
	stored.SetIfPresent(&k.DeletionAllowed, c.DeletionAllowed)
	stored.SetIfPresent(&k.AutoRotate, c.AutoRotate)
	stored.SetIfPresent(&k.LatestIsSigning, c.LatestIsSigning)
	stored.SetIfPresent(&k.PublicJWKS, c.PublicJWKS)
	if c.Lead != nil {
		k.Lead = max(*c.Lead, 0)
	}
	labels := k.Labelled()
	stored.SetIfPresent(&labels.Description, c.Description)
	stored.SetIfPresent(&labels.Owner, c.Owner)
	if c.SetTags {
		labels.Tags = c.Tags
	}
	k.Labels = labels.OrNil()
	tx.putKeyResult(&k)
	return nil
}

func (c *ConfigKey) MinLevel() uint64 {
	if c.PublicJWKS != nil {
		return feature.PublicJWKS
	}
	if c.LatestIsSigning != nil {
		return feature.LatestIsSigning
	}
	return stored.LevelIf(c.Description != nil || c.Owner != nil || c.SetTags || len(c.Tags) != 0, feature.KeyLabels)
}

// Downgrade drops only a request to turn off a setting that can't be on yet. The other new fields stay, so that the
// command is rejected instead of being partly applied.
func (c *ConfigKey) Downgrade(level uint64) stored.Command {
	turnsOff := func(setting *bool) bool { return setting != nil && !*setting }

	older := *c
	if level < feature.LatestIsSigning && turnsOff(c.LatestIsSigning) {
		older.LatestIsSigning = nil
	}
	if level < feature.PublicJWKS && turnsOff(c.PublicJWKS) {
		older.PublicJWKS = nil
	}
	return &older
}

func (c *ConfigKey) ReplayResult(tx *Txn) any { return stored.Result(tx.Key(c.Mount, c.Name)) }

// DeleteKey takes a key out of use. With a grace period, the key can be undeleted until it is destroyed. If Grace is
// 0, as in logs from older builds, the key is destroyed immediately. Result: *Key, or nil if it was destroyed.
type DeleteKey struct {
	Mount        string `codec:"m"`
	Name         string `codec:"n"`
	Grace        int64  `codec:"g,omitempty"` // grace period in nanoseconds
	stored.Basis        // detects a change to the mount's settings since Grace was validated against them
}

func (c *DeleteKey) Apply(tx *Txn) error {
	if err := stored.CheckBasis(c.Basis, tx.Mounts.Live(c.Mount)); err != nil {
		return err
	}
	old, err := tx.TransitKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	if !old.DeletionAllowed {
		return stateerr.ErrDeletionNotAllowed
	}
	if c.Grace <= 0 {
		tx.EraseKey(old)
		return nil
	}
	if tx.Time+c.Grace < tx.Time {
		return stateerr.Corruptf("grace period of %d nanoseconds overflows", c.Grace)
	}
	tx.Result = tx.SetDeletion(old, tx.Time, tx.Time+c.Grace)
	return nil
}

func (c *DeleteKey) ReplayResult(tx *Txn) any { return stored.Result(tx.Key(c.Mount, c.Name)) }

func (c *DeleteKey) MinLevel() uint64 { return stored.LevelIf(c.Sum != nil, feature.MountBasis) }

func (c *DeleteKey) Downgrade(uint64) stored.Command { d := *c; d.Basis = stored.Basis{}; return &d }

// UndeleteKey restores a deleted key. Result: *Key.
type UndeleteKey struct {
	Mount string `codec:"m"`
	Name  string `codec:"n"`
}

func (c *UndeleteKey) Apply(tx *Txn) error {
	old, err := tx.FindKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	switch {
	case old.Issuer != "":
		return stateerr.ErrKeyBound
	case old.Deleted == 0:
		return stateerr.ErrKeyNotDeleted
	case tx.Mounts.Live(c.Mount) == nil:
		return stateerr.ErrMountMissing
	}
	tx.Result = tx.SetDeletion(old, 0, 0)
	return nil
}

func (c *UndeleteKey) ReplayResult(tx *Txn) any { return stored.Result(tx.Key(c.Mount, c.Name)) }

// TrimKey erases the versions before MinAvailable. Result: *Key.
type TrimKey struct {
	Mount        string `codec:"m"`
	Name         string `codec:"n"`
	MinAvailable uint32 `codec:"a"`
}

func (c *TrimKey) Apply(tx *Txn) error {
	old, err := tx.TransitKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	// A MinEncryption of 0 lets clients encrypt with any old version, so that value deliberately prevents trimming.
	if c.MinAvailable < old.MinAvailable || c.MinAvailable > old.MinDecryption || c.MinAvailable > old.MinEncryption {
		return stateerr.ErrBadTrim
	}
	for n := old.MinAvailable; n < c.MinAvailable; n++ {
		tx.DropVersion(old, n)
	}
	k := *old
	k.MinAvailable = c.MinAvailable
	tx.putKeyResult(&k)
	return nil
}

func (c *TrimKey) ReplayResult(tx *Txn) any { return stored.Result(tx.Key(c.Mount, c.Name)) }
