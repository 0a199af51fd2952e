package keystate

import (
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
)

// mergeSigner picks a key's signing version after a merge. It takes the newer of the cluster's and the backup's signing
// versions, unless that one is no longer usable. The argument o is the backup's copy of the key.
//
// Below feature level 2 a merge skipped this step. That left an issuer unable to sign if the backup contained an activation
// that the cluster had lost.
func (m *merger) mergeSigner(k *Key, own *KeyVersion, o *Key) {
	signer, n := own.Number, o.SignerNumber()
	theirs, v := m.backup.Version(o.Mount, o.Name, n), m.VersionOf(k, n)
	if theirs != nil && v != nil && v.KID == theirs.KID && !m.returnsRetired(v) {
		switch chooseSigner(k, own, m.VersionOf(k, signer), v, m.DisasterRecovery) {
		case signerStays:
		case signerOutlastsNewer:
			m.issuers.KeepInactive(k, v)
		case signerAdvances:
			m.issuers.RetireSigner(k, signer, o)
			m.touch(k)
			signer = n
		case signerFallsBack:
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

// returnsRetired reports whether the software version v will be retired once it is enabled. As the signing version, it
// would stop its key from signing.
func (m *merger) returnsRetired(v *KeyVersion) bool {
	awaitsEnable := v.SuspendedBy(m.DisasterRecovery)
	return m.AtLevel(feature.MergedEarlyActivations) && awaitsEnable && v.Retired != 0 && v.Device == nil
}

// signerChoice says whether the backup's signing version replaces the cluster's.
type signerChoice string

const (
	signerStays         signerChoice = "stays"
	signerOutlastsNewer signerChoice = "outlasts newer" // the backup's is newer, but only the cluster's can sign now
	signerAdvances      signerChoice = "advances"       // the backup's is newer, and takes over
	signerFallsBack     signerChoice = "falls back"     // the backup's is older, but the merge withdrew the cluster's
)

// chooseSigner decides between the cluster's signing version, as it was before and after its merge, and candidate,
// which is the backup's signing version after its merge. r is the cluster's latest disaster recovery, or nil.
func chooseSigner(k *Key, before, after, candidate *KeyVersion, r *clusterstate.DisasterRecovery) signerChoice {
	if !candidate.State.inService() {
		return signerStays
	}

	withdrawn := before.State.inService() && LifecycleRank(after.State) > LifecycleRank(Active)
	if candidate.Number <= before.Number {
		if withdrawn && k.minimumsAllow(candidate.Number) {
			return signerFallsBack
		}
		return signerStays
	}

	stillSigns := before.State.Produces() && !withdrawn
	candidateUnusable := candidate.SuspendedBy(r) || candidate.Exhausted()
	movesToDevice := candidate.Device != nil && before.Device == nil
	if stillSigns && candidateUnusable && !movesToDevice {
		return signerOutlastsNewer
	}
	return signerAdvances
}

// replacesForbiddenSigner reports whether v, which was lost and is the backup's signing version, takes over from a
// signing version that k's minimum versions forbid.
func replacesForbiddenSigner(k *Key, v *KeyVersion) bool {
	cameBack := v.State == Suspended
	return cameBack && k.minimumsAllow(v.Number) && !k.minimumsAllow(k.SignerNumber())
}

func (s VersionState) inService() bool { return s == Active || s == Suspended }

func (k *Key) minimumsAllow(signer uint32) bool {
	return signer >= max(k.MinDecryption, k.MinEncryption)
}

// mergeOutboundSigner is mergeSigner for an outbound issuer, whose operator may go back to an older version.
func (m *merger) mergeOutboundSigner(k *Key, own *KeyVersion, o *Key) {
	signer, n := own.Number, o.SignerNumber()
	theirs, v := m.backup.Version(o.Mount, o.Name, n), m.VersionOf(k, n)
	if replacesOutboundSigner(m.VersionOf(k, signer), v, theirs) {
		signer = n
		m.touch(k)
	}
	if k.SignerNumber() != signer {
		k.Signer = signer
	}
}

// replacesOutboundSigner reports whether the backup's signing version o replaces the cluster's. candidate is the merged
// version with o's number, and either may be nil. The later activation wins, unless only the other version can sign.
func replacesOutboundSigner(signer, candidate, o *KeyVersion) bool {
	same := o != nil && candidate != nil && !KnownToDiffer(candidate, o)
	if !same || !candidate.State.inService() {
		return false
	}

	activatedLater := o.ActiveAt > signer.ActiveAt
	stopsSigning := signer.State.Produces() && !candidate.State.Produces()
	return activatedLater && !stopsSigning
}

// SurvivesBackup reports whether the cluster's key version v stays in use although the backup's copy is retired or
// destroyed. The version survives a routine or cancelled rotation, but not an operator's deliberate withdrawal.
func SurvivesBackup(v *KeyVersion, k *Key, o *KeyVersion) bool {
	switch {
	case o.Compromised != 0 || v.State == Pending:
		return false
	case k.Outbound:
		neverUsed := o.Activated == 0 && o.Retired == 0
		return o.State == Destroyed && neverUsed
	case o.ActiveAt != 0 && o.Activated == 0: // it never became active, so its destruction only canceled a rotation
		return o.State == Destroyed
	case k.Issuer == "": // a transit key's rotation retires nothing
		return false
	case o.State == Destroyed:
		return o.RemoveAt != 0 && o.Destroyed >= o.RemoveAt // true if o was destroyed only after its scheduled removal time
	}
	return o.Retired != 0
}

// disprovesActivation reports whether a recovery only assumed that v had become active, and the lost cluster's copy o
// shows that it never did. An assumed activation is dated exactly at the start or the end of the lead time.
func disprovesActivation(v, o *KeyVersion) bool {
	neverActive := o.ActiveAt != 0 && o.Activated == 0
	assumed := v.Retired != 0 && (v.Activated == o.Created || v.Activated == o.ActiveAt)
	return neverActive && assumed
}

// withBackupLimits returns a copy of the cluster's key version v with the encryption count from the backup. A retired
// version also gets its removal time from the backup.
func withBackupLimits(v *KeyVersion, o *KeyVersion) *KeyVersion {
	next := *v
	next.Encryptions = o.Encryptions
	if v.Retired != 0 {
		next.RemoveAt = o.RemoveAt
	}
	return &next
}
