package keystate

import (
	"cmp"
	"slices"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
)

// mergeKeys merges each key in the backup. Keys created after the backup are unchanged.
func (m *merger) mergeKeys() {
	m.backup.Keys(func(o *Key) {
		own, there := m.keys.Get(AppendKeyPath(nil, o.Mount, o.Name))
		t := m.Tombstone(o.Mount, o.Name)
		switch {
		case t != nil && t.LastDestroyed() >= o.MinAvailable:
			m.report.Keys.Withheld.Add(m.keyName(o.Mount, o.Name)) // the key was destroyed after the backup
		case m.restoresForbidden(own, o):
			m.report.Keys.Withheld.Add(m.keyName(o.Mount, o.Name))
		case !there && t != nil && t.Last >= o.MinAvailable:
			m.restoreLostKey(t.Lost, o)
		case !there:
			m.restoreKey(o)
		case own.Created != o.Created || own.Issuer != o.Issuer || own.Type != o.Type:
			m.report.Keys.Withheld.Add(m.keyName(o.Mount, o.Name)) // the name now belongs to a different key
		default:
			m.mergeKey(own, o)
		}
	})
	btree.Walk(m.backup.WrappingTree.Root(), func(path []byte, v *KeyVersion) bool {
		if _, there := m.wrapping.Get(path); !there && m.Mounts.Live(v.Mount) != nil && !m.mayHaveErasedWrappingKey(v.Mount) {
			m.wrapping.Insert(path, v)
			m.report.Keys.Restored.Add(m.keyName(v.Mount, v.Name))
		}
		return false
	})
}

// restoresForbidden reports whether the backup's key o could give a forbidden private key to own, which may be nil.
func (m *merger) restoresForbidden(own, o *Key) bool {
	return slices.ContainsFunc(m.backup.VersionsOf(o.Mount, o.Name), func(v *KeyVersion) bool {
		old := m.Version(o.Mount, o.Name, v.Number)
		missing := own == nil || v.Number > own.Latest || old != nil && (old.IsLost() || old.PublicOnly())
		return missing && m.backup.Forbidden(v)
	})
}

// mayHaveErasedWrappingKey reports whether a mount may have been disabled since the backup, which erases its wrapping key. An
// undelete counts as a move. Leaving the key out costs little, because the mount makes a new one on demand.
func (m *merger) mayHaveErasedWrappingKey(mount string) bool {
	return m.AtLevel(feature.LostKeys) && (m.predatesRebuild() || m.Mounts.Live(mount).MoveID != m.backup.Mounts.Find(mount).MoveID)
}

// restoreKey restores a key that the cluster lost, meaning that the key is missing but was never destroyed. An issuer
// and its key are restored together or not at all.
func (m *merger) restoreKey(o *Key) {
	violates := func(v *KeyVersion) bool { return m.violatesDeviceRules(o, v) }
	if slices.ContainsFunc(m.backup.VersionsOf(o.Mount, o.Name), violates) {
		m.report.Keys.Withheld.Add(m.keyName(o.Mount, o.Name))
		return
	}

	if m.Mounts.Live(o.Mount) == nil || o.Issuer != "" && !m.issuers.Restore(o) {
		m.report.Keys.Withheld.Add(m.keyName(o.Mount, o.Name))
		return
	}
	m.SetDeletion(o, o.Deleted, o.DestroyAt) // stores the key, and indexes it if it is deleted
	m.backup.EachVersion(o, m.restoreVersion)
	m.report.Keys.Restored.Add(m.keyName(o.Mount, o.Name))
}

// restoreVersion restores a key version that the cluster lost. The number of encryptions since the backup is unknown, so a
// version whose type has a short nonce is marked as due for rotation.
func (m *merger) restoreVersion(o *KeyVersion) {
	if m.predatesRebuild() && o.IsPendingAdoption() {
		m.PutVersion(o.AsLost(m.Time))
		m.report.Versions.Withheld.Add(m.versionName(o))
		return
	}

	v := *o
	v.JWTKID = m.restorableJWTKID(o)
	if v.Type.ShortNonce() {
		v.Encryptions = max(v.Encryptions, RotateEncryptions)
	}
	if m.predatesRebuild() {
		if m.AtLevel(feature.MergedRestrictions) && o.SuspendedBy(m.backup.Cluster.DisasterRecovery) { // the backup's version is still suspended from an earlier disaster-recovery restore
			v.State = o.StateWhenEnabled()
		}
		if m.AtLevel(feature.MergedPendingAndDroppedVersions) {
			v = *m.issuers.RetiredIfDueInBackup(&v)
		}
		disableAsRestored(&v, m.DisasterRecovery, m.Time)
	}
	m.PutVersion(&v)
	if !v.IsLost() {
		m.report.Versions.Restored.Add(m.versionName(&v))
	}
}

// restorableJWTKID returns the label of the backup's version, unless the cluster has since given it to another version.
func (m *merger) restorableJWTKID(o *KeyVersion) string {
	if o.JWTKID == "" || m.JWTKIDConflict(o) != nil {
		return ""
	}
	return o.JWTKID
}

// disableAsRestored disables a key version whose backup predates a disaster recovery, as that recovery would have done. The
// lost cluster may have destroyed the version or marked it compromised after the backup was taken.
func disableAsRestored(v *KeyVersion, r *clusterstate.DisasterRecovery, now int64) {
	switch v.State {
	case Active, Retired:
		v.State, v.Suspended = Suspended, r.Time
	case Pending:
		v.State, v.Sealed, v.Destroyed = Destroyed, nil, now
		v.SecretSum = nil
	}
	if v.Type.ShortNonce() {
		v.Encryptions = MaxEncryptions
	}
}

// mergeKey merges the backup's copy of a key (o) into the cluster's copy (own).
func (m *merger) mergeKey(own, o *Key) {
	k := *own
	m.mergeVersions(&k, o)
	if k.Issuer == "" {
		k.MergeSettings(own, o)
	}
	if m.UsesDevice(&k) {
		k.AutoRotate = 0
	}
	name := m.keyName(k.Mount, k.Name)
	changed := !msgpack.Equal(&k, own)
	if changed {
		m.PutKey(&k)
	}
	limited := k.MinDecryption > o.MinDecryption || k.MinEncryption > o.MinEncryption || o.DeletionAllowed && !k.DeletionAllowed
	// Report the key as withheld if it stays deleted, or stays more restricted than in the backup.
	m.report.Keys.AddShared(name, changed, own.Deleted != 0 && o.Deleted == 0 || limited && k.Issuer == "")
}

// mergeVersions merges the versions of the backup's key (o) into the cluster's key (k). Only lost versions and those above
// k.Latest are restored, since a missing lower version was destroyed. None is restored once the two histories have diverged,
// that is, hold different keys under one version number.
func (m *merger) mergeVersions(k, o *Key) {
	signer, forked := m.VersionOf(k, k.SignerNumber()), false
	signerNumber := k.SignerNumber()
	var filled []uint32
	m.backup.EachVersion(o, func(v *KeyVersion) {
		own := m.VersionOf(k, v.Number)
		switch {
		case v.Number > k.Latest:
			if m.misfits(k, v) {
				forked = true
				m.report.Versions.Withheld.Add(m.versionName(v))
			}
		case own == nil:
			if v.State != Destroyed {
				m.report.Versions.Withheld.Add(m.versionName(v))
			}
		case KnownToDiffer(own, v), own.KID != v.KID && !m.AtLevel(feature.LostKeys), own.IsLost() && forked:
			forked = true
			m.report.Versions.Withheld.Add(m.versionName(v))
		case own.IsLost():
			m.fillLost(k, own, v)
			filled = append(filled, v.Number)
		case v.IsLost():
		case own.PublicOnly() && m.violatesDeviceRules(k, v):
			m.report.Versions.Withheld.Add(m.versionName(v))
		case own.KID != v.KID: // one of them is a placeholder without a kid
			if v.State != Destroyed {
				m.report.Versions.Withheld.Add(m.versionName(v))
			}
		default:
			if m.AtLevel(feature.MergedRestrictions) && SurvivesBackup(own, k, v) {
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
	switch {
	case signer != nil && k.Outbound:
		m.mergeOutboundSigner(k, signer, o)
	case signer != nil && m.AtLevel(feature.MergedRestrictions):
		m.mergeSigner(k, signer, o)
	}
	m.keepSignerOnDevice(k, o, signerNumber)
	if !forked {
		m.mergeMove(k, o)
	}
	m.settleFilled(k, o, filled)
}

// misfits reports whether the backup's version v has a key, iss or kid that the cluster has since given to another.
func (m *merger) misfits(k *Key, v *KeyVersion) bool {
	kidTaken := k.Outbound && v.TokenKID() != "" && m.KIDInUse(v, v.TokenKID())
	return kidTaken || m.issuers.Clashes(k, v) || m.violatesDeviceRules(k, v)
}

// eraseCompromised destroys the versions of an issuer's key whose kids the backup bans permanently. The ban shows that a
// version was compromised, even though the backup no longer holds the version itself.
func (m *merger) eraseCompromised(k *Key) {
	if k.Issuer == "" || !m.AtLevel(feature.MergedPendingAndDroppedVersions) {
		return
	}
	for _, v := range m.VersionsOf(k.Mount, k.Name) {
		dropped := m.backup.Version(k.Mount, k.Name, v.Number) == nil
		if dropped && v.State.MayBecome(Compromised) && m.issuers.BannedInBackup(k, v.KID) {
			bad := *v
			bad.Compromised = m.Time
			m.Erase(&bad)
			m.touch(k)
			m.report.Versions.Revoked.Add(m.versionName(v))
		}
	}
}

// mergeVersion merges the backup's copy of a key version (o) into the cluster's copy (own). The later lifecycle stage
// wins, except that a suspended version is never re-enabled.
func (m *merger) mergeVersion(k *Key, own, o *KeyVersion) {
	v := *own
	if LifecycleRank(o.State) > LifecycleRank(own.State) && (own.State != Suspended || LifecycleRank(o.State) > LifecycleRank(Retired)) {
		v = *o
	}
	if len(own.Certificates) != 0 {
		v.Certificates = own.Certificates
	}
	v.FillFrom(own) // either copy may predate the import of the private key, or the certificates
	v.FillFrom(o)
	if own.Device != nil { // a readoption may have found the key in another device
		v.Device = own.Device
		if v.State != Destroyed {
			v.Sealed = own.Sealed
		}
	}
	v.OpenPGP = mergeOpenPGP(own.OpenPGP, o.OpenPGP)
	v.JWTKID = own.JWTKID
	if v.JWTKID == "" {
		v.JWTKID = m.restorableJWTKID(o)
	}
	if !own.IsPlaceholder() {
		v.Type, v.Alg = own.Type, own.Alg // o may be one
	}
	if k.Outbound {
		v.ActiveAt, v.Iss, v.PartnerKID = max(own.ActiveAt, o.ActiveAt), own.Iss, own.PartnerKID
		if !m.misfits(k, o) {
			v.Iss, v.PartnerKID = cmp.Or(own.Iss, o.Iss), cmp.Or(own.PartnerKID, o.PartnerKID)
		}
	}
	if v.State == Destroyed && m.AtLevel(feature.DestroyedVersionLeaks) { // either copy may have been reported as compromised
		v.Compromised = cmp.Or(own.Compromised, o.Compromised)
	}
	v.Encryptions = max(own.Encryptions, o.Encryptions)
	v.RemoveAt = max(own.RemoveAt, o.RemoveAt)
	if v.Retired == 0 {
		v.Retired = o.Retired
	}
	changed := !msgpack.Equal(&v, own)
	if changed {
		m.PutVersion(&v)
		m.touch(k)
	}
	stays := LifecycleRank(own.State) > LifecycleRank(o.State) || own.State == Suspended && o.State != Suspended
	m.report.Versions.AddShared(m.versionName(&v), changed, stays && own.State != Retired) // a retired one is usable
}

// LifecycleRank orders version states. Active and Suspended rank equally, because suspension is
// reversible.
func LifecycleRank(s VersionState) int {
	switch s {
	case Active, Suspended:
		return 1
	case Retired:
		return 2
	case Compromised:
		return 3
	case Destroyed:
		return 4
	}
	return 0
}
