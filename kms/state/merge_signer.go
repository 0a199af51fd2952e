package state

import "github.com/signet-kms/signet/kms/state/stored"

// mergeSigner picks the signing version: the most recently activated one of either state, or the
// other state's if that one is no longer usable. own is the cluster's signing version before the
// merge.
//
// Below feature level 2 a merge never changed the signer. That left an issuer unable to sign if the
// backup contained an activation that the cluster had lost.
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
		if n == signer { // the backup's history may have signed longer-lived tokens with it
			m.ahead[k.Issuer] = true
		}
	}
	if k.SignerNumber() != signer {
		k.Signer = signer
	}
}

// keepInactive handles a newer version from before a disaster-recovery restore. It is waiting to be
// enabled or is exhausted, so it must not replace a working signer. An issuer's version is retired,
// because an issuer has only one signer.
func (m *merger) keepInactive(k *stored.Key, v *stored.KeyVersion) {
	if i := m.backup.Issuer(k.Issuer); i != nil && v.Retired == 0 {
		m.retire(i, v)
	}
}

// retireSigner retires an issuer's previous signing version. It honours the backup's removal time,
// which covers tokens signed in the history that the cluster lost.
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

// survivesBackup reports whether v stays in use although its copy o in the backup has ended. That
// is the case when o ended as a side effect of history that the cluster lost: another version was
// activated, or the rotation to o was cancelled. A version that an operator ended deliberately does
// not survive.
func survivesBackup(v *stored.KeyVersion, k *stored.Key, o *stored.KeyVersion) bool {
	switch {
	case o.Compromised != 0 || v.State == stored.Pending:
		return false
	case o.ActiveAt != 0 && o.Activated == 0:
		return o.State == stored.Destroyed
	case k.Issuer == "":
		return false
	case o.State == stored.Destroyed:
		return o.RemoveAt != 0 && o.Destroyed >= o.RemoveAt // removed on schedule
	}
	return o.Retired != 0
}

// withBackupLimits returns a copy of v with the encryption count of o, its copy in the backup, and
// with o's removal time if v is retired.
func withBackupLimits(v *stored.KeyVersion, o *stored.KeyVersion) *stored.KeyVersion {
	next := *v
	next.Encryptions = o.Encryptions
	if v.Retired != 0 {
		next.RemoveAt = o.RemoveAt
	}
	return &next
}
