package state

import "github.com/signet-kms/signet/kms/state/stored"

// mergeSigner picks k's signing version after a merge. The candidates are own, the cluster's signing version, and the
// signing version of o, the backup's copy of k. The newer candidate wins, unless it is no longer usable.
//
// Below feature level 2 a merge skipped this step. That left an issuer unable to sign if the backup contained an
// activation that the cluster had lost.
func (m *merger) mergeSigner(k *stored.Key, own *stored.KeyVersion, o *stored.Key) {
	signer, n := own.Number, o.SignerNumber()
	theirs, v := m.backup.Version(o.Mount, o.Name, n), m.version(k, n)
	if theirs != nil && v != nil && v.KID == theirs.KID {
		ended := lifecycleRank(own.State) == lifecycleRank(stored.Active) && lifecycleRank(m.version(k, signer).State) > lifecycleRank(stored.Active)
		switch usable := lifecycleRank(v.State) == lifecycleRank(stored.Active); {
		case usable && n > signer && !ended && own.State.Produces() && (m.next.DisasterRecovery.Suspended(v) || v.Exhausted()):
			m.keepInactive(k, v)
		case usable && n > signer:
			m.retireSigner(k, signer, o)
			m.touch(k)
			signer = n
		case usable && ended && n >= max(k.MinDecryption, k.MinEncryption):
			signer = n
		}
		// If the backup's signing version won, keep the backup's TTL limits: it may have signed tokens under them.
		if n == signer {
			m.ahead[k.Issuer] = true
		}
	}
	if k.SignerNumber() != signer {
		k.Signer = signer
	}
}

// keepInactive keeps v, the backup's signing version, from replacing the cluster's. It is called when v cannot be used:
// v is suspended by a disaster-recovery restore or has reached its encryption limit. If v belongs to an issuer it is
// retired, since an issuer has only one active version.
func (m *merger) keepInactive(k *stored.Key, v *stored.KeyVersion) {
	if i := m.backup.Issuer(k.Issuer); i != nil && v.Retired == 0 {
		m.retire(i, v)
	}
}

// retireSigner retires an issuer's previous signing version. If the backup has a later removal time for it, that time
// is used: the version may have signed tokens that the cluster no longer knows about.
func (m *merger) retireSigner(k *stored.Key, signer uint32, o *stored.Key) {
	i, ok := m.issuers.Get([]byte(k.Issuer))
	before := m.version(k, signer)
	if !ok || before == nil {
		return
	}
	m.retire(i, before)
	if theirs := m.backup.Version(o.Mount, o.Name, signer); theirs != nil && theirs.KID == before.KID {
		r := *m.version(k, signer)
		r.RemoveAt = max(r.RemoveAt, theirs.RemoveAt)
		m.putVersion(&r)
	}
}

// survivesBackup reports whether the cluster's key version v stays in use although the backup's copy, o, is retired or
// destroyed. It does if a routine or cancelled rotation took o out of use, but not if an operator did so deliberately.
func survivesBackup(v *stored.KeyVersion, k *stored.Key, o *stored.KeyVersion) bool {
	switch {
	case o.Compromised != 0 || v.State == stored.Pending:
		return false
	case o.ActiveAt != 0 && o.Activated == 0:
		return o.State == stored.Destroyed
	case k.Issuer == "":
		return false
	case o.State == stored.Destroyed:
		return o.RemoveAt != 0 && o.Destroyed >= o.RemoveAt // true if o was destroyed on schedule, not early
	}
	return o.Retired != 0
}

// withBackupLimits returns a copy of v that takes its encryption count from o, the same version in the backup. If v
// is retired, the copy also takes o's removal time.
func withBackupLimits(v *stored.KeyVersion, o *stored.KeyVersion) *stored.KeyVersion {
	next := *v
	next.Encryptions = o.Encryptions
	if v.Retired != 0 {
		next.RemoveAt = o.RemoveAt
	}
	return &next
}
