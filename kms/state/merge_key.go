package state

import (
	"github.com/signet-kms/signet/kms/state/issued"
	"github.com/signet-kms/signet/kms/state/report"
	"github.com/signet-kms/signet/kms/state/stored"
)

// mergeKeys merges each key in the backup. Keys created after the backup are unchanged.
func (m *merger) mergeKeys() {
	m.backup.Keys(func(o *stored.Key) {
		own, there := m.keys.Get(stored.AppendKeyPath(nil, o.Mount, o.Name))
		t := m.tombstone(o)
		switch {
		case t != nil && t.LastDestroyed() >= o.MinAvailable:
			m.report(report.OfKeys).Withheld.Add(m.keyName(o.Mount, o.Name)) // the key was destroyed after the backup
		case !there && t != nil && t.Last >= o.MinAvailable:
			m.restoreLostKey(t.Lost, o)
		case !there:
			m.restoreKey(o)
		case own.Created != o.Created || own.Issuer != o.Issuer || own.Type != o.Type:
			m.report(report.OfKeys).Withheld.Add(m.keyName(o.Mount, o.Name)) // the name now belongs to a different key
		default:
			m.mergeKey(own, o)
		}
	})
	m.backup.Trees.Wrapping.Root().Walk(func(path []byte, v *stored.KeyVersion) bool {
		if _, there := m.wrapping.Get(path); !there && m.mount(v.Mount) != nil && !m.mayHaveErasedWrappingKey(v.Mount) {
			m.wrapping.Insert(path, v)
			m.report(report.OfKeys).Restored.Add(m.keyName(v.Mount, v.Name))
		}
		return false
	})
}

// mayHaveErasedWrappingKey reports whether a mount may have been disabled since the backup, which erases its wrapping key. An
// undelete counts as a move. Leaving the key out costs little, because the mount makes a new one on demand.
func (m *merger) mayHaveErasedWrappingKey(mount string) bool {
	return m.atLevel(LostLevel) && (m.predatesRebuild() || m.mount(mount).MoveID != m.backup.Mounts().Find(mount).MoveID)
}

// restoreKey restores a key that the cluster lost, meaning that the key is missing but was never destroyed. An issuer
// and its key are restored together or not at all.
func (m *merger) restoreKey(o *stored.Key) {
	if m.mount(o.Mount) == nil || o.Issuer != "" && !m.restoreIssuer(o) {
		m.report(report.OfKeys).Withheld.Add(m.keyName(o.Mount, o.Name))
		return
	}
	m.putKey(o)
	if o.Deleted != 0 {
		m.deleted.Insert(stored.TimePath(o.DestroyAt, stored.AppendKeyPath(nil, o.Mount, o.Name)), struct{}{})
	}
	m.backup.EachVersion(o, m.restoreVersion)
	m.report(report.OfKeys).Restored.Add(m.keyName(o.Mount, o.Name))
}

// restoreVersion restores a key version that the cluster lost. The number of encryptions since the backup is unknown, so a
// version whose type has a short nonce is marked as due for rotation.
func (m *merger) restoreVersion(o *stored.KeyVersion) {
	v := *o
	if v.Type.ShortNonce() {
		v.Encryptions = max(v.Encryptions, stored.RotateEncryptions)
	}
	if m.predatesRebuild() {
		if m.atLevel(2) && m.backup.AwaitsEnable(o) { // the backup's version is still suspended from an earlier disaster-recovery restore
			v.State = o.StateWhenEnabled()
		}
		if m.atLevel(3) {
			v = *m.retiredIfDue(m.backup.Issuer(v.Name), &v)
		}
		disableAsRestored(&v, m.next.DisasterRecovery, m.next.Time)
	}
	m.putVersion(&v)
	if !v.IsLost() {
		m.report(report.OfVersions).Restored.Add(m.versionName(&v))
	}
}

// disableAsRestored disables a key version whose backup predates a disaster recovery, as that recovery would have done. The
// lost cluster may have destroyed the version or marked it compromised after the backup was taken.
func disableAsRestored(v *stored.KeyVersion, r *stored.DisasterRecovery, now int64) {
	switch v.State {
	case stored.Active, stored.Retired:
		v.State, v.Suspended = stored.Suspended, r.Time
	case stored.Pending:
		v.State, v.Sealed, v.Destroyed = stored.Destroyed, nil, now
	}
	if v.Type.ShortNonce() {
		v.Encryptions = stored.MaxEncryptions
	}
}

// mergeKey merges the backup's copy of a key (o) into the cluster's copy (own).
func (m *merger) mergeKey(own, o *stored.Key) {
	k := *own
	m.mergeVersions(&k, o)
	if k.Issuer == "" {
		k.MergeSettings(own, o)
	}
	name := m.keyName(k.Mount, k.Name)
	changed := !equalRecords(&k, own)
	if changed {
		m.putKey(&k)
	}
	limited := k.MinDecryption > o.MinDecryption || k.MinEncryption > o.MinEncryption || o.DeletionAllowed && !k.DeletionAllowed
	// Report the key as withheld if it stays deleted, or stays more restricted than in the backup.
	m.reportShared(report.OfKeys, name, changed, own.Deleted != 0 && o.Deleted == 0 || limited && k.Issuer == "")
}

// mergeVersions merges the versions of the backup's key (o) into the cluster's key (k). Only lost versions and those above
// k.Latest are restored, since a missing lower version was destroyed. None is restored once the two histories have diverged,
// that is, hold different keys under one version number.
func (m *merger) mergeVersions(k, o *stored.Key) {
	signer, forked := m.version(k, k.SignerNumber()), false
	var filled []uint32
	m.backup.EachVersion(o, func(v *stored.KeyVersion) {
		own := m.version(k, v.Number)
		switch {
		case v.Number > k.Latest:
		case own == nil:
			if v.State != stored.Destroyed {
				m.report(report.OfVersions).Withheld.Add(m.versionName(v))
			}
		case knownToDiffer(own, v), own.KID != v.KID && !m.atLevel(LostLevel), own.IsLost() && forked:
			forked = true
			m.report(report.OfVersions).Withheld.Add(m.versionName(v))
		case own.IsLost():
			m.fillLost(k, own, v)
			filled = append(filled, v.Number)
		case v.IsLost():
		case own.KID != v.KID: // one of them is a placeholder without a kid
			if v.State != stored.Destroyed {
				m.report(report.OfVersions).Withheld.Add(m.versionName(v))
			}
		default:
			if m.atLevel(2) && survivesBackup(own, k, v) {
				v = withBackupLimits(own, v)
			}
			m.mergeVersion(k, own, v)
		}
	})
	m.eraseCompromised(k)
	if !forked {
		m.eraseLostBehind(k, o)
	}
	if o.Latest > k.Latest && !forked {
		m.backup.Versions(o.Mount, o.Name, k.Latest+1, o.Latest, m.restoreVersion)
		k.Latest, k.Signer, k.Imported = o.Latest, o.Signer, o.Imported
		m.touch(k)
		m.ahead[k.Issuer] = true
	}
	if m.atLevel(2) && signer != nil {
		m.mergeSigner(k, signer, o)
	}
	m.settleFilled(k, o, filled)
}

// eraseCompromised destroys the versions of an issuer's key whose kids the backup bans permanently. The ban shows that a
// version was compromised, even though the backup no longer holds the version itself.
func (m *merger) eraseCompromised(k *stored.Key) {
	i := m.backup.Issuer(k.Issuer)
	if i == nil || !m.atLevel(3) {
		return
	}
	key := m.backup.issuedKeyOf(i.URL)
	for _, v := range m.versionsOf(k.Mount, k.Name) {
		dropped := m.backup.Version(k.Mount, k.Name, v.Number) == nil
		if dropped && v.State.MayBecome(stored.Compromised) && m.backup.KeptUntil(key.Banned(v.KID)) == issued.NanosOf(issued.Forever) {
			bad := *v
			bad.Compromised = m.next.Time
			m.erase(&bad)
			m.touch(k)
			m.report(report.OfVersions).Revoked.Add(m.versionName(v))
		}
	}
}

// mergeVersion merges the backup's copy of a key version (o) into the cluster's copy (own). The later lifecycle stage
// wins, except that a suspended version is never re-enabled.
func (m *merger) mergeVersion(k *stored.Key, own, o *stored.KeyVersion) {
	v := *own
	if lifecycleRank(o.State) > lifecycleRank(own.State) && (own.State != stored.Suspended || lifecycleRank(o.State) > lifecycleRank(stored.Retired)) {
		v = *o
	}
	if len(own.Certificates) != 0 {
		v.Certificates = own.Certificates
	}
	v.FillFrom(own) // either copy may predate the import of the private key, or the certificates
	v.FillFrom(o)
	v.Encryptions = max(own.Encryptions, o.Encryptions)
	v.RemoveAt = max(own.RemoveAt, o.RemoveAt)
	if v.Retired == 0 {
		v.Retired = o.Retired
	}
	changed := !equalRecords(&v, own)
	if changed {
		m.putVersion(&v)
		m.touch(k)
	}
	stays := lifecycleRank(own.State) > lifecycleRank(o.State) || own.State == stored.Suspended && o.State != stored.Suspended
	m.reportShared(report.OfVersions, m.versionName(&v), changed, stays)
}

// lifecycleRank orders version states. Active and Suspended rank equally, because suspension is
// reversible.
func lifecycleRank(s stored.VersionState) int {
	switch s {
	case stored.Active, stored.Suspended:
		return 1
	case stored.Retired:
		return 2
	case stored.Compromised:
		return 3
	case stored.Destroyed:
		return 4
	}
	return 0
}
