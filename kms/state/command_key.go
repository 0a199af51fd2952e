package state

import (
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// DestroyKey erases a deleted key and its versions once the grace period is over, and leaves a tombstone. If Early is
// set, an operator has asked to skip the wait. Result: nil.
type DestroyKey struct {
	Mount string `codec:"m"`
	Name  string `codec:"n"`
	Early bool   `codec:"e,omitempty"`
}

func (c *DestroyKey) Apply(tx *txn) error {
	k, err := tx.keys.FindKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	switch {
	case k.Deleted == 0:
		return stateerr.ErrKeyNotDeleted
	case c.Early && k.Issuer != "":
		return stateerr.ErrKeyBound
	case !c.Early && tx.Time < k.DestroyAt:
		return stateerr.ErrGraceNotOver
	}
	tx.issuers.DestroyKey(k)
	tx.approvals.DropOrphans()
	return nil
}

// SetVersionState changes a key version's state, if Key.CheckMove allows the transition. For an issuer's key, set the Issuer
// field; the result is then *Issuer. For a transit key, leave that field empty; the result is *Key.
type SetVersionState struct {
	Mount  string                `codec:"m"`
	Name   string                `codec:"n"`
	Issuer string                `codec:"i,omitempty"`
	Number uint32                `codec:"v"`
	State  keystate.VersionState `codec:"s"`
	// Replace activates a transit key's pending version if the default version is compromised afterward.
	Replace bool `codec:"r,omitempty"`
}

func (c *SetVersionState) MinLevel() uint64 {
	return stored.LevelIf(c.Replace, feature.VersionReplacement)
}

func (c *SetVersionState) Downgrade(uint64) stored.Command { d := *c; d.Replace = false; return &d }

func (c *SetVersionState) Apply(tx *txn) error {
	if c.Issuer != "" {
		return c.applyToIssuer(tx)
	}
	k, err := tx.keys.TransitKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	v := tx.next.VersionOf(k, c.Number)
	if v == nil {
		return stateerr.ErrKeyMissing
	}

	reportsLeak := c.State == keystate.Compromised && v.MayReportLeak()
	if reportsLeak && tx.AtLevel(feature.DestroyedVersionLeaks) {
		tx.keys.ReportLeak(v)
	} else if err := k.CheckMove(v, c.State); err != nil {
		return err
	} else {
		tx.keys.SetVersionState(v, c.State)
	}

	tx.Result = k
	if c.Replace {
		tx.keys.ReplaceCompromised(k)
	}
	return nil
}

func (c *SetVersionState) ReplayResult(tx *txn) any {
	if c.Issuer != "" {
		return stored.Result(tx.next.Issuer(c.Issuer))
	}
	return stored.Result(tx.next.Key(c.Mount, c.Name))
}

func (c *SetVersionState) applyToIssuer(tx *txn) error {
	old, oldKey, err := tx.issuers.IssuerKey(c.Issuer)
	if err != nil {
		return err
	}
	v := tx.next.VersionOf(oldKey, c.Number)
	if v == nil {
		return stateerr.ErrKeyMissing
	}
	if err := oldKey.CheckMove(v, c.State); err != nil {
		return err
	}
	i, k := *old, *oldKey
	if c.State == keystate.Destroyed {
		tx.issuers.DestroyVersion(&k, v)
		tx.keys.PutKey(&k)
	} else {
		tx.keys.SetVersionState(v, c.State)
	}
	tx.issuers.PutIssuer(&i)
	return nil
}

// AwaitsEnable reports whether a key version is still suspended by a disaster-recovery restore; see EnableRestored. Its key is
// not rotated automatically in the meantime, because a new version would make the key usable again.
func (s *State) AwaitsEnable(v *keystate.KeyVersion) bool { return v.SuspendedBy(s.DisasterRecovery) }

// EnableRestored re-enables the versions of a key that a disaster-recovery restore suspended,
// making them active or retired again. Versions suspended by an operator, before or after the
// restore, stay suspended. Result: int, the number of versions enabled.
type EnableRestored struct {
	Mount string `codec:"m"`
	Name  string `codec:"n"`
}

func (c *EnableRestored) Apply(tx *txn) error {
	k, err := tx.keys.FindKey(c.Mount, c.Name)
	switch {
	case err != nil:
		return err
	case k.Deleted != 0:
		return stateerr.ErrKeyDeleted
	}
	n := 0
	for _, v := range tx.next.VersionsOf(k.Mount, k.Name) {
		if !v.SuspendedBy(tx.next.DisasterRecovery) {
			continue
		}
		tx.keys.SetVersionState(v, v.StateWhenEnabled())
		n++
	}
	if n == 0 {
		return stateerr.ErrNotRestored
	}
	if old, ok := tx.next.IssuerTree.Get([]byte(k.Issuer)); ok {
		i := *old
		tx.issuers.PutIssuer(&i)
	}
	tx.Result = n
	return nil
}

// ReplayResult returns the result for a duplicate command: 0, because the original already enabled the versions.
func (*EnableRestored) ReplayResult(*txn) any { return 0 }

// Restored calls fn for each key that has versions waiting for EnableRestored, passing their count.
// Deleted keys are skipped.
func (s *State) Restored(fn func(k *keystate.Key, versions int)) {
	if s.DisasterRecovery == nil {
		return
	}
	s.Keys(func(k *keystate.Key) {
		n := 0
		s.EachVersion(k, func(v *keystate.KeyVersion) {
			if v.SuspendedBy(s.DisasterRecovery) {
				n++
			}
		})
		if n > 0 && k.Deleted == 0 {
			fn(k, n)
		}
	})
}
