package keystate

// mergeSigner picks a key's signing version after a merge. It takes the newer of the cluster's and the backup's signing
// versions, unless that one is no longer usable. The argument o is the backup's copy of the key.
//
// Below feature level 2 a merge skipped this step. That left an issuer unable to sign if the backup contained an activation
// that the cluster had lost.
func (m *merger) mergeSigner(k *Key, own *KeyVersion, o *Key) {
	signer, n := own.Number, o.SignerNumber()
	theirs, v := m.backup.Version(o.Mount, o.Name, n), m.VersionOf(k, n)
	if theirs != nil && v != nil && v.KID == theirs.KID {
		ended := LifecycleRank(own.State) == LifecycleRank(Active) && LifecycleRank(m.VersionOf(k, signer).State) > LifecycleRank(Active)
		movesToDevice := v.Device != nil && own.Device == nil
		keepsSigning := !ended && own.State.Produces() && !movesToDevice
		switch usable := LifecycleRank(v.State) == LifecycleRank(Active); {
		case usable && n > signer && keepsSigning && (v.SuspendedBy(m.DisasterRecovery) || v.Exhausted()):
			m.issuers.KeepInactive(k, v)
		case usable && n > signer:
			m.issuers.RetireSigner(k, signer, o)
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

// mergeOutboundSigner is mergeSigner for an outbound issuer, whose operator may go back to an older version. The later
// activation wins, unless its version cannot sign now and the cluster's can.
func (m *merger) mergeOutboundSigner(k *Key, own *KeyVersion, o *Key) {
	signer, n := own.Number, o.SignerNumber()
	theirs, v := m.backup.Version(o.Mount, o.Name, n), m.VersionOf(k, n)
	if theirs != nil && v != nil && !KnownToDiffer(v, theirs) && LifecycleRank(v.State) == LifecycleRank(Active) {
		if now := m.VersionOf(k, signer); theirs.ActiveAt > now.ActiveAt && (v.State.Produces() || !now.State.Produces()) {
			signer = n
			m.touch(k)
		}
	}
	if k.SignerNumber() != signer {
		k.Signer = signer
	}
}

// SurvivesBackup reports whether the cluster's key version v stays in use although the backup's copy is retired or
// destroyed. The version survives a routine or cancelled rotation, but not an operator's deliberate withdrawal.
func SurvivesBackup(v *KeyVersion, k *Key, o *KeyVersion) bool {
	switch {
	case o.Compromised != 0 || v.State == Pending:
		return false
	case k.Outbound:
		return o.State == Destroyed && o.Activated == 0 && o.Retired == 0
	case o.ActiveAt != 0 && o.Activated == 0:
		return o.State == Destroyed
	case k.Issuer == "":
		return false
	case o.State == Destroyed:
		return o.RemoveAt != 0 && o.Destroyed >= o.RemoveAt // true if o was destroyed only after its scheduled removal time
	}
	return o.Retired != 0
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
