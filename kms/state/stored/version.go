package stored

// KeyVersion is one version of a key. A new field must also be added to AppendTo and Decode.
type KeyVersion struct {
	Mount   string       `codec:"m"` // the mount's UUID
	Name    string       `codec:"n"`
	Number  uint32       `codec:"v"` // from 1
	Type    KeyType      `codec:"t"`
	State   VersionState `codec:"s"`
	KID     string       `codec:"i"` // RFC 7638 thumbprint; random for symmetric keys
	Public  []byte       `codec:"p"` // SPKI DER; empty for symmetric keys
	Sealed  []byte       `codec:"x"` // the private key, sealed by the encryption barrier
	Created int64        `codec:"c"` // unix nanoseconds

	// Encryptions is the number of encryptions that nodes have reserved, an upper bound on the
	// number performed.
	Encryptions uint64 `codec:"u,omitempty"`

	// Lifecycle timestamps in Unix nanoseconds, or 0 if the event has not happened. Activated may
	// also be 0 for a version that was active from its creation.
	ActiveAt    int64 `codec:"a,omitempty"` // when a pending version is due to become active
	Activated   int64 `codec:"b,omitempty"`
	Suspended   int64 `codec:"h,omitempty"`
	Retired     int64 `codec:"r,omitempty"`
	RemoveAt    int64 `codec:"w,omitempty"` // issuer keys only: when its last token expires; see State.Lifetime
	Compromised int64 `codec:"y,omitempty"`
	Destroyed   int64 `codec:"z,omitempty"`

	Imported bool `codec:"j,omitempty"` // the private key was generated elsewhere
	// FormerTTL is the maximum lifetime, in seconds, of the tokens that an imported issuer key
	// signed before the import. It is 0 if unknown.
	FormerTTL int64 `codec:"l,omitempty"` // since feature level 2
	// Fingerprint is a hash of an issuer's imported shared secret, used to recognise a second
	// import. It never appears in responses or logs.
	Fingerprint []byte `codec:"f,omitempty"` // since feature level 3
}

// MarkPending schedules v to become active after a lead time given in nanoseconds. It clears any
// other lifecycle timestamps that the command carried.
func (v *KeyVersion) MarkPending(now, lead int64) {
	v.State, v.Created, v.ActiveAt = Pending, now, now+lead
	v.Activated, v.Suspended, v.Retired, v.RemoveAt, v.Compromised, v.Destroyed = 0, 0, 0, 0, 0, 0
}

// MinLevel returns the feature level of the newest field that is set.
func (v *KeyVersion) MinLevel() uint64 {
	switch {
	case len(v.Fingerprint) != 0:
		return 3
	case v.FormerTTL != 0:
		return 2
	}
	return 0
}

// DropFieldsAbove clears the fields introduced after the given feature level.
func (v *KeyVersion) DropFieldsAbove(level uint64) {
	if level < 2 {
		v.FormerTTL = 0
	}
	if level < 3 {
		v.Fingerprint = nil
	}
}

// StateWhenEnabled returns the state that a version suspended by a restore has once it is
// re-enabled.
func (v *KeyVersion) StateWhenEnabled() VersionState {
	if v.Retired != 0 {
		return Retired
	}
	return Active
}

// Identity returns a value that is equal for all imports of the same key. It is empty for a
// symmetric key without a fingerprint, which cannot be compared.
func (v *KeyVersion) Identity() []byte {
	if len(v.Public) != 0 {
		return v.Public
	}
	return v.Fingerprint
}

// SameKey reports whether v and o are known to hold the same key material.
func (v *KeyVersion) SameKey(o *KeyVersion) bool {
	return len(v.Identity()) != 0 && string(v.Identity()) == string(o.Identity())
}

// ID returns the cluster-wide identifier of v's key, "<mount uuid>/<name>".
func (v *KeyVersion) ID() string { return v.Mount + "/" + v.Name }

// Exhausted reports whether v has reached MaxEncryptions and can no longer encrypt, regardless of
// its state.
func (v *KeyVersion) Exhausted() bool { return v.Type.ShortNonce() && v.Encryptions >= MaxEncryptions }
