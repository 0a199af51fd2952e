package keystate

// Device says where the private key of a version is stored, if that is a device such as an HSM. It is for display and
// audit records. The reference that the keyring signs with is encrypted in KeyVersion.Sealed.
type Device struct {
	Name     string            `codec:"n"`           // the name of the device in each node's configuration
	Key      string            `codec:"k"`           // the key's label, which isn't secret
	Reported map[string]string `codec:"r,omitempty"` // what the device said about the key at its adoption
}

// MayHaveSignedElsewhere reports whether an issuer must expect tokens that v signed outside Signet. That is assumed of
// every imported key, but of a device key only if the operator gave the lifetime of such tokens.
func (v *KeyVersion) MayHaveSignedElsewhere() bool {
	if v.Device != nil {
		return v.FormerTTL != 0
	}
	return v.Imported
}

// OnDevice reports whether a device version of k has ever become active. That can't be undone.
func (k *Key) OnDevice() bool { return k.DeviceSince != 0 }

// UsesDevice reports whether k is on a device, or will be once its pending version becomes active. Such a key can't
// get a software version or a rotation period.
func (s *Table) UsesDevice(k *Key) bool {
	if k.OnDevice() {
		return true
	}

	latest := s.VersionOf(k, k.Latest)
	return latest != nil && latest.Device != nil && latest.State == Pending
}

// DisplacesDevice reports whether v is a software version with a number that belongs to k's device versions.
func (k *Key) DisplacesDevice(v *KeyVersion) bool {
	return k.OnDevice() && v.Number >= k.DeviceSince && v.isSoftware()
}

func (v *KeyVersion) isSoftware() bool { return v.Device == nil && !v.IsPlaceholder() }

// NoteActivation records that v becomes k's signing version, which moves k to a device if v is in one.
func (k *Key) NoteActivation(v *KeyVersion) {
	if v.Device != nil {
		k.moveToDevice(v.Number)
	}
}

func (k *Key) moveToDevice(since uint32) {
	if !k.OnDevice() {
		k.DeviceSince = since
	}
	k.Imported = true
	k.ImportRotation = false
	k.AutoRotate = 0
}

// RecoverMove updates a backup's key that moved to a device after the backup, at the given version. The software
// version stops being the default even if the device version is lost, because failing is better than signing with the
// wrong kind of key. RecoverMove does nothing if since is 0.
func (k *Key) RecoverMove(since uint32) {
	if since == 0 || k.OnDevice() {
		return
	}

	k.moveToDevice(since)
	k.Signer = max(k.SignerNumber(), since, k.MinAvailable)
}

// HasSigner reports whether k's signing version can sign, or could after it is enabled again.
func (s *Table) HasSigner(k *Key) bool {
	v := s.VersionOf(k, k.SignerNumber())
	return v != nil && LifecycleRank(v.State) == LifecycleRank(Active) && v.Retired == 0
}

// IsPendingAdoption reports whether v is a device version that, as far as is known, still waits for its lead time.
// Disaster recovery makes it a lost version. Destroying or retiring it, like a pending software version, would make
// the device key useless, because a claimed key can't be adopted under a new number.
func (v *KeyVersion) IsPendingAdoption() bool {
	return v.Device != nil && v.State == Pending && v.ActiveAt != 0 && v.Retired == 0
}

// AsLost returns the placeholder for a pending adoption.
func (v *KeyVersion) AsLost(now int64) *KeyVersion {
	return &KeyVersion{
		Mount:     v.Mount,
		Name:      v.Name,
		Number:    v.Number,
		Type:      v.Type,
		State:     Destroyed,
		Created:   now,
		Destroyed: now,
		Lost:      Active,
		LostKID:   v.KID,
		OpenPGP:   v.OpenPGP,
	}
}
