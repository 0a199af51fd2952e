package keystate

import (
	"slices"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Limits on the number of encryptions by one key version, summed over all nodes. NIST SP 800-38D,
// section 8.3, allows 2^32 with random 96-bit nonces.
const (
	MaxEncryptions    = 1 << 32
	RotateEncryptions = 1 << 31 // a key rotates automatically once a version has this many encryptions
)

// Key holds the settings shared by all versions of a key. When adding a setting, also decide in
// MergeSettings how a restore treats it.
type Key struct {
	Mount           string  `codec:"m"` // the mount's UUID
	Name            string  `codec:"n"`
	Type            KeyType `codec:"t"` // for an issuer's key, the type of its first version
	Latest          uint32  `codec:"l"` // the newest version
	MinAvailable    uint32  `codec:"a"` // the oldest version that is kept
	MinDecryption   uint32  `codec:"d"` // the oldest version that may verify or decrypt
	MinEncryption   uint32  `codec:"e"` // the oldest version that may sign or encrypt; 0 sets no minimum
	DeletionAllowed bool    `codec:"x"`
	AutoRotate      int64   `codec:"r"` // seconds between automatic rotations; 0 disables them
	Created         int64   `codec:"c"` // creation time in Unix nanoseconds

	// Issuer names the issuer that owns the key, or is "" for a transit key. Only that issuer may
	// use the key. If transit could use it too, anyone allowed to sign raw bytes could forge JWTs.
	Issuer string `codec:"i,omitempty"`
	// Outbound is set if that issuer is outbound. An operator then chooses which active version signs.
	Outbound bool `codec:"b,omitempty"` // field added in feature level 10
	// Signer is the number of the signing version; 0 means the latest version. An older version
	// signs when the latest one is pending or was destroyed.
	Signer uint32 `codec:"g,omitempty"`

	// Imported is set if the key was imported and Signet has not generated a version since. A
	// transit key accepts further imports only while this is set. For an issuer's key, it only
	// records whether the latest version was imported.
	Imported bool `codec:"j,omitempty"`
	// ImportRotation allows Signet to generate new versions of an imported key.
	ImportRotation bool `codec:"q,omitempty"`
	// DeviceSince is the number of the first device version that became active, or 0. Only device versions may follow
	// it, even after it has been destroyed or trimmed. The state machine sets it.
	DeviceSince uint32 `codec:"D,omitempty"` // field added in feature level 12

	// Lead is the lead time of a transit key: how many seconds a new version stays pending. An
	// issuer's key uses Issuer.Lead instead.
	Lead int64 `codec:"o,omitempty"`
	// LatestIsSigning makes a read without query parameters report the signing version as the latest one.
	LatestIsSigning bool `codec:"s,omitempty"` // field added in feature level 12
	// PublicJWKS lets anyone read the key's JWKS without a token.
	PublicJWKS bool `codec:"p,omitempty"` // field added in feature level 13

	// Derived is set if each request names a context, from which its key is derived. Convergent is
	// set if equal plaintexts under one context give equal ciphertexts. Neither ever changes.
	Derived    bool `codec:"v,omitempty"`
	Convergent bool `codec:"u,omitempty"`

	Labels *Labels `codec:"k,omitempty"` // nil if there are none; field added in feature level 10

	KeySize   uint32 `codec:"z,omitempty"` // size of an HMAC key in bytes; 0 for other types
	Deleted   int64  `codec:"y,omitempty"` // deletion time in Unix nanoseconds; 0 if not deleted
	DestroyAt int64  `codec:"w,omitempty"` // when a deleted key is due to be destroyed, in Unix nanoseconds
}

// Labels say what a key is for, and whom to ask about it. They have no effect.
type Labels struct {
	Description string            `codec:"d,omitempty"`
	Owner       string            `codec:"o,omitempty"`
	Tags        map[string]string `codec:"t,omitempty"`
}

// OrNil returns the labels as a Key holds them.
func (l Labels) OrNil() *Labels {
	if l.Description == "" && l.Owner == "" && len(l.Tags) == 0 {
		return nil
	}
	return &l
}

// Labelled returns the key's labels, which may be empty. The caller must not modify the tags.
func (k *Key) Labelled() Labels {
	if k.Labels == nil {
		return Labels{}
	}
	return *k.Labels
}

// MinLevel returns the lowest cluster feature level that supports every field set in k.
func (k *Key) MinLevel() uint64 {
	if k.PublicJWKS {
		return feature.PublicJWKS
	}
	if k.LatestIsSigning || k.OnDevice() {
		return max(feature.LatestIsSigning, feature.DeviceKeys)
	}
	if k.Labels != nil || k.Outbound {
		return max(feature.KeyLabels, feature.OutboundIssuers)
	}
	if k.Derived || k.Convergent {
		return feature.VaultTransit
	}
	return 0
}

// SignerNumber returns the version that signs and encrypts by default.
func (k *Key) SignerNumber() uint32 {
	if k.Signer != 0 {
		return k.Signer
	}
	return k.Latest
}

// ID returns the key's cluster-wide identifier, "<mount uuid>/<name>".
func (k *Key) ID() string { return k.Mount + "/" + k.Name }

// Tombstone records a destroyed or lost key. Its name can be reused, but its version numbers cannot.
type Tombstone struct {
	Mount     string `codec:"m"`
	Name      string `codec:"n"`
	Last      uint32 `codec:"l"` // the highest version number ever used
	Destroyed int64  `codec:"d"` // when the key was destroyed, in Unix nanoseconds

	// KIDs lists the JOSE key IDs of a destroyed issuer key, oldest first. A later issuer with the
	// same name cannot reuse them.
	KIDs []string `codec:"k,omitempty"`

	// Lost is set if the key with the highest of these numbers was lost rather than destroyed.
	Lost *LostKey `codec:"o,omitempty"` // field added in feature level 7
}

// MaxTombstoneKIDs is the number of kids kept in the tombstone of an issuer's key.
const MaxTombstoneKIDs = 256

// AcceptOrigin checks whether the key accepts a new version of the given origin: imported, or
// generated by Signet. On success it updates k.Imported and k.KeySize.
// Errors: ErrImportedKey, ErrNotImported.
func (k *Key) AcceptOrigin(imported bool, size uint32) error {
	switch {
	case imported && !k.Imported:
		return stateerr.ErrNotImported
	case !imported && k.Imported && !k.ImportRotation:
		return stateerr.ErrImportedKey
	}
	if k.Imported = imported; size != 0 {
		k.KeySize = size
	}
	return nil
}

// HasKID reports whether the destroyed key used kid.
func (t *Tombstone) HasKID(kid string) bool { return slices.Contains(t.KIDs, kid) }

// CheckNext returns ErrVersionConflict unless v can be the next version of k. Only a version with an
// algorithm of its own may have another type.
func (k *Key) CheckNext(v *KeyVersion) error {
	if v.Number != k.Latest+1 || v.Type != k.Type && v.Alg == "" || v.Mount != k.Mount || v.Name != k.Name {
		return stateerr.ErrVersionConflict
	}
	return nil
}

// MergeSettings sets k's settings during a restore, from the cluster's copy of the key (own) and
// the backup's (o). The backup's settings win, except where the cluster's are more restrictive.
func (k *Key) MergeSettings(own, o *Key) {
	k.AutoRotate, k.Lead, k.Labels = o.AutoRotate, o.Lead, o.Labels
	k.LatestIsSigning = o.LatestIsSigning
	k.PublicJWKS = own.PublicJWKS // a restore neither reveals the keys again nor takes them from their verifiers
	k.DeletionAllowed = own.DeletionAllowed && o.DeletionAllowed
	k.MinDecryption = max(own.MinDecryption, o.MinDecryption)
	k.MinEncryption = max(own.MinEncryption, o.MinEncryption)
	if k.MinEncryption != 0 {
		k.MinEncryption = max(k.MinEncryption, k.MinDecryption)
	}
	// If the merged minimums would forbid the version that currently signs, go back to the minimums
	// that the key had before the restore.
	if signer := k.SignerNumber(); k.MinDecryption > signer || k.MinEncryption > signer {
		k.MinDecryption, k.MinEncryption = own.MinDecryption, own.MinEncryption
	}
}

// Marks holds high-water marks of the settings that affect how long an issuer's tokens stay valid.
// All are in seconds.
type Marks struct {
	TTL       int64 `codec:"t,omitempty" json:"ttl,omitempty"`        // longest TTL allowed by any profile
	NotBefore int64 `codec:"n,omitempty" json:"not_before,omitempty"` // largest nbf offset allowed by any profile
	Leeway    int64 `codec:"l,omitempty" json:"leeway,omitempty"`
	MaxAge    int64 `codec:"a,omitempty" json:"max_age,omitempty"`
}

// Max returns the field-by-field maximum of m and o.
func (m Marks) Max(o Marks) Marks {
	return Marks{max(m.TTL, o.TTL), max(m.NotBefore, o.NotBefore), max(m.Leeway, o.Leeway), max(m.MaxAge, o.MaxAge)}
}
