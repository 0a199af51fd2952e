package state

import (
	"cmp"

	"github.com/signet-kms/signet/kms/state/report"
	"github.com/signet-kms/signet/kms/state/stored"
)

// LostLevel is the feature level that tells lost keys and versions from destroyed ones, and whose
// tombstones identify each version and list the mounts.
const LostLevel uint64 = 7

// LostKey returns the key of this name that a disaster-recovery restore lost, or nil if there is
// none, or another key has taken the name.
func (s *State) LostKey(mount, name string) *stored.LostKey {
	if t := s.Tombstone(mount, name); t != nil && s.Key(mount, name) == nil {
		return t.Lost
	}
	return nil
}

// lostKey is State.LostKey for a name that has no key.
func (tx *txn) lostKey(mount, name string) *stored.LostKey {
	if t, ok := tx.tombstones.Get(stored.AppendKeyPath(nil, mount, name)); ok {
		return t.Lost
	}
	return nil
}

// reopenLost moves the placeholders of a lost key from its tombstone to its record k, which the caller stores.
func (tx *txn) reopenLost(k *stored.Key) {
	path := stored.AppendKeyPath(nil, k.Mount, k.Name)
	t, _ := tx.tombstones.Delete(path)
	if rest := t.WithoutLost(); rest != nil {
		tx.tombstones.Insert(path, rest)
	}
	for _, v := range t.Lost.Versions {
		v.Type = k.Type
		tx.putVersion(&v)
	}
}

// restoreLostKey brings back a lost key from the backup's copy o. Versions that are newer than the
// backup stay lost.
func (m *merger) restoreLostKey(lost *stored.LostKey, o *stored.Key) {
	same := m.predatesRebuild() && lost.Key.Issuer == o.Issuer && cmp.Or(lost.Key.Created, o.Created) == o.Created && o.Latest >= lost.Key.MinAvailable
	m.backup.EachVersion(o, func(v *stored.KeyVersion) {
		own := lost.Version(v.Number)
		same = same && (own == nil || !knownToDiffer(own, v))
	})
	if !same || m.mount(o.Mount) == nil || o.Issuer != "" && !m.restoreIssuer(o) {
		m.report(report.OfKeys).Withheld.Add(m.keyName(o.Mount, o.Name))
		return
	}
	k := lost.Restrict(o)
	k.Signer, k.Latest = k.SignerNumber(), lost.Key.Latest // mergeVersions adds the later ones
	m.reopenLost(k)
	m.mergeVersions(k, o)
	if i, ok := m.issuers.Get([]byte(k.Issuer)); ok && lost.Marks != nil {
		next := *i
		next.Marks = next.Marks.Max(*lost.Marks)
		m.putIssuer(&next)
	}
	m.putKey(k)
	if k.Deleted != 0 { // it may have been undeleted after the backup, so leave time to do that again
		setDeletion(m.txn, k, k.Deleted, max(k.DestroyAt, m.next.Time+restoredGrace))
	}
	m.report(report.OfKeys).Restored.Add(m.keyName(o.Mount, o.Name))
}

// predatesRebuild reports whether the backup is of a cluster from before the latest disaster-recovery restore.
func (m *merger) predatesRebuild() bool {
	r := m.next.DisasterRecovery
	return r != nil && m.backup.Index < r.At
}

// knownToDiffer reports whether two records with one version number are of different keys. A
// placeholder from tombstones below LostLevel may lack a kid.
func knownToDiffer(a, b *stored.KeyVersion) bool {
	x, y := cmp.Or(a.KID, a.LostKID), cmp.Or(b.KID, b.LostKID)
	return x != "" && y != "" && x != y
}

// fillLost replaces the placeholder own with the backup's version o, which then waits for EnableRestored.
func (m *merger) fillLost(k *stored.Key, own, o *stored.KeyVersion) {
	switch {
	case o.IsLost():
	case o.State == stored.Destroyed:
		m.putVersion(own.Filled(o))
	case o.State == stored.Pending && m.next.Time < o.ActiveAt: // a later backup may show that it was activated early
	case !m.predatesRebuild() || m.keyBanned(o) || k.Issuer != "" && m.kidInUse(own, o.KID):
		m.report(report.OfVersions).Withheld.Add(m.versionName(o))
	default:
		m.restoreVersion(own.Filled(o))
		m.touch(k)
	}
}

// kidInUse reports whether a version other than v has the kid, as when v's key was imported again.
func (m *merger) kidInUse(v *stored.KeyVersion, kid string) bool {
	for _, other := range m.versionsOf(v.Mount, v.Name) {
		if other.Number != v.Number && other.KID == kid {
			return true
		}
	}
	return false
}

// eraseLostBehind gives up the lost versions that the backup's key o has trimmed or dropped, so that
// an earlier backup cannot bring them back.
func (m *merger) eraseLostBehind(k, o *stored.Key) {
	for _, v := range m.versionsOf(k.Mount, k.Name) {
		if v.IsLost() && v.Number <= o.Latest && m.backup.Version(o.Mount, o.Name, v.Number) == nil {
			m.erase(v)
		}
	}
}

// settleFilled fits the versions that a merge has filled around k's signer. An issuer has only one
// active version. A transit key whose minimum versions forbid its signer takes that of the backup's key o.
func (m *merger) settleFilled(k, o *stored.Key, filled []uint32) {
	for _, n := range filled {
		v, least := m.version(k, n), max(k.MinDecryption, k.MinEncryption)
		switch {
		case k.Issuer != "" && n != k.SignerNumber():
			m.keepInactive(k, v)
		case k.Issuer == "" && n == o.SignerNumber() && v.State == stored.Suspended && k.SignerNumber() < least && n >= least:
			k.Signer = n
		}
	}
}
