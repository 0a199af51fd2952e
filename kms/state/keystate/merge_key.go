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
		own := m.Key(o.Mount, o.Name)
		t := m.Tombstone(o.Mount, o.Name)

		switch match := matchKey(own, t, o); {
		case match == keyDestroyed, match == keyReplaced, m.restoresForbidden(own, o):
			m.report.Keys.Withheld.Add(m.keyName(o.Mount, o.Name))
		case match == keyLost:
			m.restoreLostKey(t.Lost, o)
		case match == keyMissing:
			m.restoreKey(o)
		default:
			m.mergeKey(own, o)
		}
	})
}

// mergeWrappingKeys restores the wrapping keys that the cluster has lost.
func (m *merger) mergeWrappingKeys() {
	btree.Walk(m.backup.WrappingTree.Root(), func(path []byte, v *KeyVersion) bool {
		_, there := m.wrapping.Get(path)
		mount := m.Mounts.Live(v.Mount)
		if !there && wrappingKeyReturns(mount, m.backup.Mounts.Find(v.Mount), m.predatesRebuild(), m.Membership.Level) {
			m.wrapping.Insert(path, v)
			m.report.Keys.Restored.Add(m.keyName(v.Mount, v.Name))
		}
		return false
	})
}

// restoresForbidden reports whether the backup's key o could give a forbidden private key to own, which may be nil.
func (m *merger) restoresForbidden(own, o *Key) bool {
	return slices.ContainsFunc(m.backup.VersionsOf(o.Mount, o.Name), func(v *KeyVersion) bool {
		return mayGainPrivateKey(own, m.VersionOf(o, v.Number), v) && m.backup.Forbidden(v)
	})
}

// restoreOwner reports whether the backup's key o has a place in the cluster. It restores o's issuer, if it has one.
func (m *merger) restoreOwner(o *Key) bool {
	if m.Mounts.Live(o.Mount) == nil {
		return false
	}
	if o.Issuer == "" {
		return true
	}
	return m.issuers.Restore(o)
}

// restoreKey restores a key that the cluster lost, meaning that the key is missing but was never destroyed. An issuer
// and its key are restored together or not at all.
func (m *merger) restoreKey(o *Key) {
	violates := func(v *KeyVersion) bool { return m.violatesDeviceRules(o, v) }
	if slices.ContainsFunc(m.backup.VersionsOf(o.Mount, o.Name), violates) {
		m.report.Keys.Withheld.Add(m.keyName(o.Mount, o.Name))
		return
	}

	if !m.restoreOwner(o) {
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
		if m.AtLevel(feature.MergedEarlyActivations) && !m.bannedIn(m.backup.Bans, o) {
			v = *m.AssumeEarlyActivation(&v)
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
	m.report.Keys.AddShared(name, changed, keyIsWithheld(&k, o))
}

// mergeVersions merges the versions of the backup's key (o) into the cluster's key (k). Only lost versions and those above
// k.Latest are restored, since a missing lower version was destroyed. None is restored once the two histories have diverged,
// that is, hold different keys under one version number.
func (m *merger) mergeVersions(k, o *Key) {
	signerNumber := k.SignerNumber()
	signer := m.VersionOf(k, signerNumber)

	filled, forked := m.mergeKnownVersions(k, o)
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

// mergeKnownVersions merges o's versions up to k.Latest, and checks that the later ones fit. It returns the numbers of
// the lost versions that it tried to fill, and whether the two histories have diverged.
func (m *merger) mergeKnownVersions(k, o *Key) (filled []uint32, forked bool) {
	for _, v := range m.backup.VersionsOf(o.Mount, o.Name) {
		own := m.VersionOf(k, v.Number)
		withheld := false

		switch matchVersion(k, own, v, forked, m.Membership.Level) {
		case versionNewer:
			withheld = m.misfits(k, v)
			forked = forked || withheld
		case versionDropped:
			withheld = v.State != Destroyed
		case versionDiverged:
			withheld = true
			forked = true
		case versionLost:
			m.fillLost(k, own, v)
			filled = append(filled, v.Number)
		case versionLostInBackup: // the backup has nothing to add
		case versionUnidentified:
			withheld = v.State != Destroyed || m.mustStayPublicOnly(k, own, v)
		case versionShared:
			withheld = m.mustStayPublicOnly(k, own, v)
			if !withheld {
				m.mergeVersion(k, own, v)
			}
		}

		if withheld {
			m.report.Versions.Withheld.Add(m.versionName(v))
		}
	}
	return filled, forked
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

// mergeVersion merges the backup's copy of a key version (o) into the cluster's copy (own).
func (m *merger) mergeVersion(k *Key, own, o *KeyVersion) {
	neverUsed := m.AtLevel(feature.MergedEarlyActivations) && m.predatesRebuild() && disprovesActivation(own, o)
	if m.AtLevel(feature.MergedRestrictions) && SurvivesBackup(own, k, o) && !neverUsed {
		o = withBackupLimits(own, o)
	}

	v := combineVersions(own, o, m.Membership.Level)
	v.JWTKID = own.JWTKID
	if v.JWTKID == "" {
		v.JWTKID = m.restorableJWTKID(o)
	}
	if k.Outbound {
		v.ActiveAt, v.Iss, v.PartnerKID = max(own.ActiveAt, o.ActiveAt), own.Iss, own.PartnerKID
		if !m.misfits(k, o) {
			v.Iss, v.PartnerKID = cmp.Or(own.Iss, o.Iss), cmp.Or(own.PartnerKID, o.PartnerKID)
		}
	}

	changed := !msgpack.Equal(&v, own)
	if changed {
		m.PutVersion(&v)
		m.touch(k)
	}
	m.report.Versions.AddShared(m.versionName(&v), changed, versionIsWithheld(own.State, o.State))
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
