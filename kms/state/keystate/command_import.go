package keystate

import (
	"bytes"
	"cmp"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// RestoreKey stores a key from a Vault key backup, or brings back a lost key that came from one. With Force, it updates an
// earlier copy of the same key; see KeyBackup.Conflict and KeyBackup.Unproven. It never replaces key material or changes the
// state of a version that is not lost. Result: *Key.
type RestoreKey struct {
	Backup KeyBackup `codec:"b"`
	Force  bool      `codec:"f,omitempty"`
}

func (c *RestoreKey) MinLevel() uint64 {
	level := c.Backup.Key.MinLevel()
	for i := range c.Backup.Versions {
		level = max(level, c.Backup.Versions[i].MinLevel())
	}
	return level
}

func (c *RestoreKey) Downgrade(uint64) stored.Command { return c } // as for CreateKey

func (c *RestoreKey) Validate() error { return c.Backup.Validate() }

func (c *RestoreKey) Apply(tx *Txn) error {
	b, k := &c.Backup, c.Backup.Key
	own, err := tx.TransitKey(k.Mount, k.Name)
	version := func(n uint32) *KeyVersion { return tx.VersionOf(&k, n) }
	var lost *LostKey
	switch {
	case tx.Mounts.Live(k.Mount) == nil:
		return stateerr.ErrMountMissing
	case err == stateerr.ErrKeyMissing && k.MinAvailable < tx.FirstVersion(k.Mount, k.Name):
		if lost = tx.LostKey(k.Mount, k.Name); lost == nil || b.LostConflict(lost) != "" {
			return stateerr.ErrVersionConflict
		}
		k.Created = tx.Time
		k, version = *lost.Restrict(&k), lost.Version
	case err == stateerr.ErrKeyMissing:
		k.Created = tx.Time
	case err != nil:
		return err
	case !c.Force:
		return stateerr.ErrKeyExists
	case b.Conflict(own, version) != "":
		return stateerr.ErrVersionConflict
	case tx.AtLevel(feature.KeyRestoreProof) && b.Unproven(own, version) != "":
		return stateerr.ErrVersionConflict
	default:
		k = *b.Updated(own)
	}
	var changed []*KeyVersion
	for i := range b.Versions {
		v := b.Version(i)
		if v.Number < k.MinAvailable {
			continue // trimmed here
		}
		old := version(v.Number)
		if (old == nil || old.IsLost() || old.PublicOnly() && !v.PublicOnly()) && tx.KeyBanned(v) {
			return stateerr.ErrKeyCompromised
		}
		switch {
		case old == nil && tx.JWTKIDConflict(v) != nil:
			return stateerr.ErrVersionConflict
		case old == nil:
		case old.IsLost():
			if v = old.Filled(v); v.Type.ShortNonce() {
				v.Encryptions = MaxEncryptions // the lost cluster's count is unknown
			}
			if v.State == Active && v.Number > k.SignerNumber() {
				k.Signer = v.Number
			}
		default:
			kept := *old
			kept.Type = k.Type // the placeholders of a lost key have none
			kept.FillFrom(v)
			v = &kept
		}
		v.Created = cmp.Or(v.Created, tx.Time)
		changed = append(changed, v)
	}
	if lost != nil {
		tx.reopenLost(&k)
	}
	for _, v := range changed {
		tx.PutVersion(v)
	}
	tx.putKeyResult(&k)
	return nil
}

func (c *RestoreKey) ReplayResult(tx *Txn) any {
	return stored.Result(tx.Key(c.Backup.Key.Mount, c.Backup.Key.Name))
}

// AmendVersion gives a version of a transit key the private key that it lacks, or replaces its certificates. Result: *Key.
type AmendVersion struct {
	Mount        string   `codec:"m"`
	Name         string   `codec:"n"`
	Number       uint32   `codec:"v"`
	Public       []byte   `codec:"p"` // the public key that Sealed and Certificates belong to
	Sealed       []byte   `codec:"x,omitempty"`
	Certificates [][]byte `codec:"e,omitempty"`
	JWTKID       string   `codec:"k,omitempty"` // the label that came with the private key; needs feature level 12
}

func (c *AmendVersion) MinLevel() uint64 {
	return stored.LevelIf(c.JWTKID != "", feature.JWTKID)
}

func (c *AmendVersion) Downgrade(uint64) stored.Command { return c } // as for CreateKey

func (c *AmendVersion) Validate() error {
	if len(c.Public) == 0 || len(c.Certificates) > MaxCertificates {
		return stateerr.Corruptf("an amended version has no public key, or too many certificates")
	}
	return nil
}

func (c *AmendVersion) Apply(tx *Txn) error {
	k, err := tx.TransitKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	old := tx.VersionOf(k, c.Number)
	switch {
	case old == nil || !bytes.Equal(old.Public, c.Public) || !old.Amendable() || len(c.Sealed) != 0 && !old.PublicOnly():
		return stateerr.ErrVersionConflict
	case len(c.Sealed) != 0 && tx.KeyBanned(old):
		return stateerr.ErrKeyCompromised
	}
	v := *old
	if c.JWTKID != "" {
		v.JWTKID = c.JWTKID
		if tx.JWTKIDConflict(&v) != nil {
			return stateerr.ErrVersionConflict
		}
	}
	if len(c.Sealed) != 0 {
		v.Sealed = c.Sealed
	}
	if len(c.Certificates) != 0 {
		v.Certificates = c.Certificates
	}
	tx.PutVersion(&v)
	tx.Result = k
	return nil
}

func (c *AmendVersion) ReplayResult(tx *Txn) any { return stored.Result(tx.Key(c.Mount, c.Name)) }
