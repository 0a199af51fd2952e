package state

import (
	"cmp"

	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// guardDevices rejects a command that would give a device key a second owner, or make a key that is on a device sign in
// software. No device version exists below feature level 12, so older logs replay as before.
func (tx *txn) guardDevices(c Command) error {
	switch c := c.(type) {
	case *keystate.CreateKey:
		if c.Key.Derived && c.Version.Device != nil {
			return stateerr.ErrBadDeviceVersion
		}
		return tx.guardNewVersion(&c.Version, c.Key.AutoRotate)
	case *issuerstate.CreateIssuer:
		return tx.guardNewVersion(&c.Version, c.Issuer.Period)
	case *keystate.RotateKey:
		return tx.guardNewVersion(&c.Version, tx.rotationPeriod(&c.Version))
	case *issuerstate.RotateIssuer:
		return tx.guardNewVersion(&c.Version, tx.rotationPeriod(&c.Version))
	case *keystate.AmendVersion:
		if len(c.Sealed) != 0 {
			return tx.guardSoftwareVersion(amendedVersion(c))
		}
	case *keystate.RestoreKey:
		for i := range c.Backup.Versions {
			if err := tx.guardSoftwareVersion(c.Backup.Version(i)); err != nil {
				return err
			}
		}
	case *issuerstate.CompromiseVersion:
		if c.Next != nil && c.Next.Device != nil {
			return stateerr.ErrBadDeviceVersion
		}
	case *keystate.ConfigKey:
		return tx.guardPeriod(c.Mount, c.Name, c.AutoRotate)
	case *issuerstate.ConfigIssuer:
		if i := tx.next.Issuer(c.Name); i != nil {
			return tx.guardPeriod(i.Mount, i.Name, c.Period)
		}
	}
	return nil
}

// guardNewVersion checks a version of a key that has the given rotation period.
func (tx *txn) guardNewVersion(v *keystate.KeyVersion, period int64) error {
	if v.Device == nil {
		return tx.guardSoftwareVersion(v)
	}

	k := tx.next.Key(v.Mount, v.Name)
	derived := k != nil && k.Derived
	supported := v.Type.FitsDevice() && !derived
	complete := v.Imported && len(v.Public) != 0 && len(v.Sealed) != 0
	switch {
	case !supported || !complete:
		return stateerr.ErrBadDeviceVersion
	case period != 0:
		return stateerr.ErrDevicePeriod
	case tx.keys.KeyBanned(v):
		return stateerr.ErrKeyCompromised
	}
	return tx.keys.Claims().CheckAdoption(v)
}

func (tx *txn) guardSoftwareVersion(v *keystate.KeyVersion) error {
	if v.Device != nil {
		return stateerr.ErrBadDeviceVersion
	}
	if k := tx.next.Key(v.Mount, v.Name); k != nil && v.Number > k.Latest && k.OnDevice() {
		return stateerr.ErrKeyOnDevice
	}
	if lost := tx.next.LostKey(v.Mount, v.Name); lost != nil && lost.Key.DisplacesDevice(v) {
		return stateerr.ErrLostDeviceKey
	}
	return tx.keys.Claims().CheckOwner(v)
}

func (tx *txn) guardPeriod(mount, name string, period *int64) error {
	k := tx.next.Key(mount, name)
	enablesRotation := period != nil && *period != 0
	if enablesRotation && k != nil && tx.next.UsesDevice(k) {
		return stateerr.ErrDevicePeriod
	}
	return nil
}

// rotationPeriod returns the period of v's transit key or issuer in seconds, or 0 if it doesn't rotate automatically.
func (tx *txn) rotationPeriod(v *keystate.KeyVersion) int64 {
	k := tx.next.Key(v.Mount, v.Name)
	if k == nil {
		return 0
	}
	if i := tx.next.Issuer(k.Issuer); i != nil {
		return i.Period
	}
	return k.AutoRotate
}

// recordAdoption claims the device key that the successful command c adopted, if any, and uses up its approval.
func (tx *txn) recordAdoption(c Command) {
	var v *keystate.KeyVersion
	switch c := c.(type) {
	case *keystate.CreateKey:
		v = &c.Version
	case *keystate.RotateKey:
		v = &c.Version
		tx.approvals.SpendOnAdoption(v, c.Approval)
	case *issuerstate.CreateIssuer:
		v = &c.Version
	case *issuerstate.RotateIssuer:
		v = &c.Version
	}

	if v != nil && v.Device != nil {
		tx.keys.Claim(v)
	}
}

// CheckAdoption runs the state machine's checks of whether the device key of v is free for v's key. Call it before the
// device makes a test signature. It needs only v's Mount, Name, Number, Type, KID, and Public. It doesn't check that
// the adoption is approved, so that a dry run can show the kid to approve.
func (s *State) CheckAdoption(v keystate.KeyVersion) error {
	v.Device = &keystate.Device{}
	v.Imported = true
	v.Sealed = []byte("not sealed yet")

	tx := newTxn(s)
	return cmp.Or(tx.guardNewVersion(&v, tx.rotationPeriod(&v)), s.guardCopy(&v))
}

// LostAdoption returns the placeholder of the named key's lost version that had this device key, or nil. The key can be
// adopted again, but only with the placeholder's Number and LostKID.
func (s *State) LostAdoption(mount, name string, public []byte) *keystate.KeyVersion {
	claims := keystate.Claims{Keys: &s.KeyTable, Entries: s.revocations, Secret: s.RevocationKey("")}
	return claims.LostAdoption(mount, name, public)
}

// DryRun returns the error with which the state machine would reject c, apart from the checks of its caller.
func DryRun(s *State, c Command) error { return newTxn(s).apply(c) }
