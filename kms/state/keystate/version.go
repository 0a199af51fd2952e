package keystate

import (
	"bytes"
	"cmp"
	"crypto/sha256"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
)

// KeyVersion is one version of a key.
type KeyVersion struct {
	Mount   string       `codec:"m"` // the mount's UUID
	Name    string       `codec:"n"`
	Number  uint32       `codec:"v"` // version number, starting at 1
	Type    KeyType      `codec:"t"`
	State   VersionState `codec:"s"`
	KID     string       `codec:"i"` // key ID: by default the RFC 7638 thumbprint, or random for symmetric keys
	Public  []byte       `codec:"p"` // public key as SPKI DER; empty for symmetric keys
	Sealed  []byte       `codec:"x"` // the private key, sealed by the encryption barrier
	Created int64        `codec:"c"` // creation time in Unix nanoseconds

	// Encryptions is an upper bound on the number of encryptions made with this version. Before a
	// node encrypts, it reserves a batch of encryptions by raising this count.
	Encryptions uint64 `codec:"u,omitempty"`

	// Lifecycle timestamps in Unix nanoseconds, or 0 if the event has not happened. Activated may
	// also be 0 for a version that was active from its creation.
	ActiveAt    int64 `codec:"a,omitempty"` // when a pending version is due to become active; for an outbound issuer, its latest activation
	Activated   int64 `codec:"b,omitempty"`
	Suspended   int64 `codec:"h,omitempty"`
	Retired     int64 `codec:"r,omitempty"`
	RemoveAt    int64 `codec:"w,omitempty"` // when the last JWT signed by this version expires; issuer keys only
	Compromised int64 `codec:"y,omitempty"`
	Destroyed   int64 `codec:"z,omitempty"`

	Imported bool `codec:"j,omitempty"` // true if the private key was generated outside Signet
	// FormerTTL applies to imported issuer keys. It is the maximum lifetime, in seconds, of tokens
	// signed before the import, or 0 if unknown.
	FormerTTL int64 `codec:"l,omitempty"` // field added in feature level 2
	// Fingerprint applies to imported HMAC keys of issuers, and to private keys from a Vault key
	// backup. It is a hash of the key, used to detect that the same key arrives again; for the
	// latter, a keyed one, which tombstones list. It appears in no other response, and in no log.
	Fingerprint []byte `codec:"f,omitempty"` // field added in feature level 3
	// Certificates is the X.509 chain of the public key in DER, leaf first.
	Certificates [][]byte `codec:"e,omitempty"` // field added in feature level 6
	// OpenPGP is nil if the version has never had an OpenPGP certificate.
	OpenPGP *OpenPGP `codec:"P,omitempty"` // field added in feature level 11

	// Lost is set in the placeholder for a version that a disaster-recovery restore knew only from the
	// tombstones, if a backup may still bring it back. It is the state that the version had: active,
	// suspended or retired. State is Destroyed meanwhile, and Imported means that it had only a public key.
	Lost VersionState `codec:"o,omitempty"` // field added in feature level 7
	// LostKID is the kid of a lost version, if known. Unlike KID, it does not stop an issuer from
	// importing that key again.
	LostKID string `codec:"k,omitempty"` // field added in feature level 7

	// Alg and Iss apply to issuer keys. They are the version's JOSE algorithm and the iss of its tokens,
	// or empty if those are the issuer's own. Only an outbound issuer's version has an Iss.
	Alg string `codec:"g,omitempty"` // field added in feature level 10
	Iss string `codec:"q,omitempty"` // field added in feature level 10
	// PartnerKID is the kid that an outbound issuer's partner has given the version. KID stays as it is,
	// because restores recognize a version by it.
	PartnerKID string `codec:"d,omitempty"` // field added in feature level 10

	// JWTKID is the kid that an imported version of a transit key had before. It is only a label that clients put
	// into their JWTs, and Signet never identifies a version by it.
	JWTKID string `codec:"K,omitempty"` // field added in feature level 12
	// SecretSum is a hash of an imported HMAC secret. Unlike Fingerprint, it is the same however the secret was
	// imported or padded. It is used only to report copies, is never shown, and is erased with the secret.
	SecretSum []byte `codec:"S,omitempty"` // field added in feature level 12

	// Device is set if the private key is in a device. Imported is then set too, and Sealed is the encrypted reference
	// to the key. A destroyed version keeps its Device.
	Device *Device `codec:"D,omitempty"` // field added in feature level 12
}

// TokenKID returns the kid by which tokens, responses and audit records name v.
func (v *KeyVersion) TokenKID() string { return cmp.Or(v.PartnerKID, v.KID) }

// IsPlaceholder reports whether a disaster-recovery restore may have made v from the tombstones alone. Its
// type and algorithm are then unknown.
func (v *KeyVersion) IsPlaceholder() bool {
	return v.State == Destroyed && len(v.Public) == 0 && v.Alg == "" && v.ActiveAt == 0 && v.Activated == 0
}

// ActiveSince returns when v first became active, in Unix nanoseconds, or 0 if it never did or that is unknown.
func (v *KeyVersion) ActiveSince() int64 {
	if v.Activated != 0 || v.ActiveAt != 0 || v.State == Pending || v.State == Destroyed && len(v.Public) == 0 {
		return v.Activated
	}
	return v.Created
}

// EncodedSize returns the number of bytes that v takes in a command or snapshot.
func (v *KeyVersion) EncodedSize() int {
	b, _ := msgpack.Encode(v) // cannot fail: the fields are numbers and strings
	return len(b)
}

// PublicOnly reports whether v was imported without its private key.
func (v *KeyVersion) PublicOnly() bool { return len(v.Sealed) == 0 && v.State != Destroyed }

// MaxCertificates is the maximum length of KeyVersion.Certificates.
const MaxCertificates = 16

// Amendable reports whether v may still get a private key or certificates.
func (v *KeyVersion) Amendable() bool { return v.State != Compromised && v.State != Destroyed }

// FillFrom gives v the private key and the certificates of o, where v lacks them. The caller must
// know that both are the same version of the same key. A destroyed version gets no private key.
func (v *KeyVersion) FillFrom(o *KeyVersion) {
	if v.PublicOnly() && len(o.Sealed) != 0 {
		v.Sealed, v.Fingerprint = o.Sealed, o.Fingerprint
		v.Device = o.Device
	}
	if len(v.Certificates) == 0 {
		v.Certificates = o.Certificates
	}
}

// MarkPending schedules v to become active after the given lead time, in nanoseconds. It resets the
// creation time and clears the other lifecycle timestamps.
func (v *KeyVersion) MarkPending(now, lead int64) {
	v.State, v.Created, v.ActiveAt = Pending, now, now+lead
	v.Activated, v.Suspended, v.Retired, v.RemoveAt, v.Compromised, v.Destroyed = 0, 0, 0, 0, 0, 0
}

// MinLevel returns the lowest cluster feature level that supports every field set in v.
func (v *KeyVersion) MinLevel() uint64 {
	switch {
	case v.Device != nil && v.Type == Ed25519: // an older node would reject the command that the others apply
		return feature.Ed25519DeviceKeys
	case v.JWTKID != "" || len(v.SecretSum) != 0 || v.Device != nil:
		return max(feature.JWTKID, feature.SecretSums, feature.DeviceKeys)
	case v.OpenPGP != nil:
		return feature.OpenPGP
	case v.Alg != "" || v.Iss != "" || v.PartnerKID != "":
		return max(feature.AlgorithmPerVersion, feature.OutboundIssuers)
	case v.Type.MLDSA() || len(v.Certificates) != 0 || v.Imported && v.PublicOnly():
		return max(feature.MLDSAKeys, feature.VaultTransit)
	case len(v.Fingerprint) != 0:
		return feature.Fingerprints
	case v.FormerTTL != 0:
		return feature.FormerTTL
	}
	return 0
}

// DropFieldsAbove clears the fields introduced after the given feature level.
func (v *KeyVersion) DropFieldsAbove(level uint64) {
	if level < feature.FormerTTL {
		v.FormerTTL = 0
	}
	if level < feature.Fingerprints {
		v.Fingerprint = nil
	}
}

// StateWhenEnabled returns the state that v will have once an operator re-enables it. It is
// meaningful only for a version that was suspended by a restore.
func (v *KeyVersion) StateWhenEnabled() VersionState {
	if v.Retired != 0 {
		return Retired
	}
	return Active
}

// Identity returns bytes that identify v's key material: the public key, or else the fingerprint.
// The result is empty if v has neither.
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

// SealedSum returns the SHA-256 of v's encrypted private key.
func (v *KeyVersion) SealedSum() []byte {
	sum := sha256.Sum256(v.Sealed)
	return sum[:]
}

// Resealed is a version's private key, encrypted under a newer barrier key.
type Resealed struct {
	Mount  string `codec:"m"`
	Name   string `codec:"n"`
	Number uint32 `codec:"v"`
	Old    []byte `codec:"o"` // SealedSum of the version before the re-encryption
	New    []byte `codec:"x"` // the new value of KeyVersion.Sealed
}

// Replaces reports whether v still holds the ciphertext that r was made from.
func (r *Resealed) Replaces(v *KeyVersion) bool {
	return len(v.Sealed) != 0 && len(r.New) != 0 && bytes.Equal(r.Old, v.SealedSum())
}

// SuspendedBy reports whether the restore r suspended v and the version's state has not changed since.
// It returns false if r is nil.
func (v *KeyVersion) SuspendedBy(r *clusterstate.DisasterRecovery) bool {
	return r != nil && v.State == Suspended && v.Suspended == r.Time
}
