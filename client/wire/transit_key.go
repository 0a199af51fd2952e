package wire

import (
	"errors"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// Key types.
const (
	KeyECDSAP256 = "ecdsa-p256"
	KeyECDSAP384 = "ecdsa-p384"
	KeyECDSAP521 = "ecdsa-p521"
	KeyEd25519   = "ed25519"
	KeyRSA2048   = "rsa-2048"
	KeyRSA3072   = "rsa-3072"
	KeyRSA4096   = "rsa-4096"
	KeyAES128GCM = "aes128-gcm96"
	KeyAES256GCM = "aes256-gcm96"
	KeyChaCha20  = "chacha20-poly1305"
	KeyXChaCha20 = "xchacha20-poly1305"
	KeyHMAC      = "hmac"
)

// States of a key version.
const (
	StatePending     = "pending"     // the version is published, but does not sign yet
	StateActive      = "active"      // the version can sign, verify, encrypt and decrypt
	StateSuspended   = "suspended"   // the version is unusable until resumed
	StateRetired     = "retired"     // the version can only verify and decrypt
	StateCompromised = "compromised" // the version is permanently unusable
	StateDestroyed   = "destroyed"   // the private key is erased
)

// KeyCreateRequest is the body of POST <mount>/keys/:name. The response data is [KeyData]. An
// existing key is returned unchanged, with a warning.
type KeyCreateRequest struct {
	Type                 string   `json:"type,omitzero"`                   // key type; default aes256-gcm96
	ParameterSet         String   `json:"parameter_set,omitzero"`          // 44, 65 or 87, for the type ml-dsa
	Derived              Bool     `json:"derived,omitzero"`                // derive a key for the context of each request; AEAD and ed25519 keys only
	ConvergentEncryption Bool     `json:"convergent_encryption,omitzero"`  // equal plaintexts in one context give equal ciphertexts; needs derived
	Exportable           Bool     `json:"exportable,omitzero"`             // true is rejected with a 400
	AllowPlaintextBackup Bool     `json:"allow_plaintext_backup,omitzero"` // true is rejected with a 400
	AutoRotatePeriod     Duration `json:"auto_rotate_period,omitzero"`     // time between automatic rotations: at least an hour, or 0 to disable them
	KeySize              Int      `json:"key_size,omitzero"`               // size of an hmac key in bytes: 32 (default) to 512
	Context              Bytes    `json:"context,omitzero"`
	KeyLabels
}

// KeyLabels say what a key is for, and whom to ask about it. They are a Signet extension, and have no effect.
type KeyLabels struct {
	Description String `json:"description,omitzero"` // at most 1,024 bytes
	Owner       String `json:"owner,omitzero"`       // at most 256 bytes
	Tags        *Map   `json:"tags,omitzero"`        // replaces all tags: at most 64, with names of 128 and values of 256 bytes
}

// KeyConfigRequest is the body of POST <mount>/keys/:name/config. Absent fields are left unchanged.
// The response data is [KeyData].
type KeyConfigRequest struct {
	MinDecryptionVersion Int      `json:"min_decryption_version,omitzero"`
	MinEncryptionVersion Int      `json:"min_encryption_version,omitzero"` // oldest version allowed to sign or encrypt; 0 sets no minimum
	DeletionAllowed      Bool     `json:"deletion_allowed,omitzero"`
	Exportable           Bool     `json:"exportable,omitzero"`             // true is rejected with a 400
	AllowPlaintextBackup Bool     `json:"allow_plaintext_backup,omitzero"` // true is rejected with a 400
	AutoRotatePeriod     Duration `json:"auto_rotate_period,omitzero"`
	RotationLeadTime     Duration `json:"rotation_lead_time,omitzero"` // how long a new version stays pending; 0 activates it immediately
	KeyLabels
}

// KeyTrimRequest is the body of POST <mount>/keys/:name/trim. The response data is [KeyData].
type KeyTrimRequest struct {
	MinAvailableVersion Int `json:"min_available_version,omitzero"` // oldest version to keep; earlier versions are erased
}

// KeysConfigRequest is the body of POST <mount>/config/keys. Absent fields are left unchanged. The
// response data is [KeysConfig].
type KeysConfigRequest struct {
	DisableUpsert       Bool     `json:"disable_upsert,omitzero"`        // false lets encrypt create a missing key
	DeletionGracePeriod Duration `json:"deletion_grace_period,omitzero"` // delay between a key's deletion and its destruction; 0 is allowed; a change does not affect keys already deleted
}

// KeysConfig is the response data for GET <mount>/config/keys: settings that all keys of a mount
// share.
type KeysConfig struct {
	DisableUpsert       bool  `json:"disable_upsert"`        // true by default; if false, encrypt creates a missing key for a caller with the create capability
	DeletionGracePeriod int64 `json:"deletion_grace_period"` // seconds from a key's deletion to its destruction
}

// DeletedKeys is the response data for LIST <mount>/keys?deleted=true: the keys that are deleted
// and not destroyed yet.
type DeletedKeys struct {
	Keys    []string              `json:"keys"`
	KeyInfo map[string]DeletedKey `json:"key_info"` // deletion details, by key name
}

// DeletedKey holds a key's deletion time and the earliest time it may be destroyed.
type DeletedKey struct {
	DeletionTime time.Time `json:"deletion_time"`
	DestroyTime  time.Time `json:"destroy_time"`
}

// KeyData is the response data for GET <mount>/keys/:name and for creating, configuring or rotating
// a key. Vault's standard fields are always present, and version fields are always JSON numbers.
type KeyData struct {
	Name                 string      `json:"name"`
	Type                 string      `json:"type"`
	ParameterSet         string      `json:"parameter_set,omitzero"` // 44, 65 or 87; ml-dsa keys only
	Keys                 KeyVersions `json:"keys"`
	LatestVersion        int         `json:"latest_version"`
	DefaultVersion       int         `json:"default_version,omitzero"` // version that signs and encrypts by default; Signet 0.4 servers omit this field
	MinAvailableVersion  int         `json:"min_available_version"`
	MinDecryptionVersion int         `json:"min_decryption_version"`
	MinEncryptionVersion int         `json:"min_encryption_version"`
	AutoRotatePeriod     int64       `json:"auto_rotate_period"` // seconds between automatic rotations
	DeletionAllowed      bool        `json:"deletion_allowed"`
	Derived              bool        `json:"derived"`
	KDF                  string      `json:"kdf,omitzero"`                           // hkdf_sha256; derived keys only
	ConvergentEncryption Bool        `json:"convergent_encryption,omitzero"`         // present only for derived keys
	ConvergentVersion    int         `json:"convergent_encryption_version,omitzero"` // convergent keys only: -1, as Vault reports for its present scheme, version 3
	Exportable           bool        `json:"exportable"`                             // always false
	AllowPlaintextBackup bool        `json:"allow_plaintext_backup"`                 // always false
	ImportedKey          bool        `json:"imported_key"`                           // true if the key was imported and has not been rotated since
	ImportedKeyRotates   Bool        `json:"imported_key_allow_rotation,omitzero"`   // whether Signet may rotate the key; present only for imported keys
	SupportsEncryption   bool        `json:"supports_encryption"`
	SupportsDecryption   bool        `json:"supports_decryption"`
	SupportsSigning      bool        `json:"supports_signing"`
	SupportsDerivation   bool        `json:"supports_derivation"`
	KeySize              int         `json:"key_size,omitzero"`           // size in bytes; hmac keys only
	RotationLeadTime     int64       `json:"rotation_lead_time,omitzero"` // seconds that a new version stays pending; absent if new versions are active immediately
	Issuer               string      `json:"issuer,omitzero"`             // issuer that owns the key; absent for a transit key

	Description string            `json:"description,omitzero"`
	Owner       string            `json:"owner,omitzero"`
	Tags        map[string]string `json:"tags,omitempty"`

	// VersionStates maps version numbers to states, for symmetric keys only. (An asymmetric key
	// reports its states in the Keys field.) Each value is a State constant or VersionSpent. Fully
	// usable versions are left out, and an empty map is omitted.
	VersionStates map[string]string `json:"version_states,omitzero"`

	// VersionInfo has the state and the count of encryptions for each version in Keys. Only reads
	// of a key have it, and servers of earlier releases omit it.
	VersionInfo map[string]KeyVersionInfo `json:"version_info,omitzero"`
}

// KeyVersionInfo holds what Vault's form of a key version has no place for. The counts are present
// only if a limit applies: for AES-GCM and chacha20-poly1305 keys that are not convergent.
type KeyVersionInfo struct {
	State           string `json:"state"`                     // one of the State constants
	Lost            bool   `json:"lost,omitzero"`             // the state is destroyed because a rebuild of the cluster lost the version; a later backup brings it back
	Encryptions     Int    `json:"encryptions,omitzero"`      // upper bound on the encryptions made: nodes reserve them in blocks, in advance
	EncryptionLimit Int    `json:"encryption_limit,omitzero"` // count at which the version stops encrypting, even if it is active

	// ActivationTime is when an asymmetric version became active, whatever its state is now. It is absent
	// if the version never did, in lists, and from servers of earlier releases.
	ActivationTime time.Time `json:"activation_time,omitzero"`
}

// ExportPublicKey and [ExportCertificateChain] are the kinds that <mount>/export/:kind/:name allows.
const ExportPublicKey = "public-key"

// KeyExport is the response data for GET <mount>/export/public-key/:name[/:version].
type KeyExport struct {
	Name string            `json:"name"`
	Type string            `json:"type"`
	Keys map[string]string `json:"keys"` // public keys by version, in the same format as GET <mount>/keys/:name unless ?format= is der or pem
}

// VersionSpent marks an active version that still decrypts but no longer encrypts. Either it has
// reached its safe limit of encryptions, or its encryption count is unknown after a restore.
const VersionSpent = "spent"

// KeyVersions maps decimal version numbers to versions.
type KeyVersions map[string]KeyVersion

// KeyVersion describes one key version. A symmetric version has no Name, and is encoded as just its
// creation time in Unix seconds.
type KeyVersion struct {
	Name             string    // curve or key type: P-256, P-384, P-521, ed25519, rsa-2048, rsa-3072 or rsa-4096
	PublicKey        string    // public key as SPKI PEM; for ed25519, the raw 32 bytes in standard base64; empty for a derived key that is read without a context
	CertificateChain string    // empty if the version has no certificate
	CreationTime     time.Time // encoded as RFC 3339 with nanoseconds
	KID              string    // key ID used in JOSE headers; by default the RFC 7638 thumbprint
	State            string    // one of the State constants
	PublicOnly       bool      // the version was imported without its private key
}

// keyVersionObject is the JSON form of an asymmetric version.
type keyVersionObject struct {
	Name             string    `json:"name"`
	PublicKey        string    `json:"public_key"`
	CertificateChain string    `json:"certificate_chain"`
	CreationTime     time.Time `json:"creation_time"`
	KID              string    `json:"kid"`
	State            string    `json:"state"`
	PublicOnly       bool      `json:"public_only,omitzero"`
}

// ErrWantKeyVersion is returned for a version that is neither number nor object.
var ErrWantKeyVersion = errors.New("want a key version: an object, or a unix time")

// MarshalJSONTo writes an object, or a number if Name is "".
func (v KeyVersion) MarshalJSONTo(enc *jsontext.Encoder) error {
	if v.Name == "" {
		return enc.WriteToken(jsontext.Int(v.CreationTime.Unix()))
	}
	return json.MarshalEncode(enc, keyVersionObject(v))
}

// UnmarshalJSON accepts an object or a Unix time.
func (v *KeyVersion) UnmarshalJSON(raw []byte) error {
	switch jsontext.Value(raw).Kind() {
	case '0':
		var at Int
		if err := at.UnmarshalJSON(raw); err != nil {
			return ErrWantKeyVersion
		}
		*v = KeyVersion{CreationTime: time.Unix(at.Value, 0).UTC()}
		return nil
	case '{':
		var o keyVersionObject
		if err := json.Unmarshal(raw, &o); err != nil {
			return err
		}
		*v = KeyVersion(o)
		return nil
	default:
		return ErrWantKeyVersion
	}
}
