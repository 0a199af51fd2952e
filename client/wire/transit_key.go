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

// IsPublished reports whether a key version's public key may be offered for verification. The server and the SDK both
// use this rule. minDecryption is the key's min_decryption_version.
func IsPublished(state string, version, minDecryption int) bool {
	trusted := state == StatePending || state == StateActive || state == StateRetired
	return trusted && version >= minDecryption
}

// KeyCreateRequest is the body of POST :mount/keys/:name. The response data is [KeyData]. An
// existing key is returned unchanged, with a warning.
type KeyCreateRequest struct {
	// The type of the key. The type `ml-dsa` also needs `parameter_set`.
	Type         string `json:"type,omitzero" default:"aes256-gcm96" enum:"ecdsa-p256 ecdsa-p384 ecdsa-p521 ed25519 rsa-2048 rsa-3072 rsa-4096 aes256-gcm96 aes128-gcm96 chacha20-poly1305 xchacha20-poly1305 hmac ml-dsa-44 ml-dsa-65 ml-dsa-87 ml-dsa" api:"fixed"`
	ParameterSet String `json:"parameter_set,omitzero" enum:"44 65 87" api:"fixed"` // The parameter set for the type `ml-dsa`.
	// Derive a separate key for each request's context. Only AES, ChaCha20, and Ed25519 keys can be derived.
	Derived Bool `json:"derived,omitzero" api:"fixed"`
	// Encrypt equal plaintexts in the same context to equal ciphertexts. It requires `derived`.
	ConvergentEncryption Bool `json:"convergent_encryption,omitzero" api:"fixed"`
	Exportable           Bool `json:"exportable,omitzero" api:"compat"` // Must be false, because private keys never leave the server.
	// Must be false, because private keys never leave the server.
	AllowPlaintextBackup Bool `json:"allow_plaintext_backup,omitzero" api:"compat"`
	// The time between automatic rotations, such as `30d`. It must be at least an hour, or 0 to turn them off.
	AutoRotatePeriod Duration `json:"auto_rotate_period,omitzero" widens:"up unset=any"`
	KeySize          Int      `json:"key_size,omitzero" api:"fixed"` // The size of an HMAC key in bytes, from 32 (the default) to 512.
	Context          Bytes    `json:"context,omitzero" api:"compat"` // Ignored, because a key doesn't store a context.
	KeyLabels
}

// KeyLabels record what a key is for and who is responsible for it. They are a Signet extension, and don't affect how
// the key works.
type KeyLabels struct {
	Description String `json:"description,omitzero" widens:"never"` // What the key is for. It must be one line of at most 1,024 bytes.
	// The person or team responsible for the key. It must be one line of at most 256 bytes.
	Owner String `json:"owner,omitzero" widens:"never"`
	// Labels of your choice, which replace all existing tags. A key can have 64 tags, with names of up to 128 bytes and
	// values of up to 256 bytes.
	Tags *Map `json:"tags,omitzero" widens:"never"`
}

// KeyConfigRequest is the body of POST :mount/keys/:name/config. Absent fields are left unchanged.
// The response data is [KeyData].
type KeyConfigRequest struct {
	MinDecryptionVersion Int `json:"min_decryption_version,omitzero" widens:"down"` // The oldest version that can decrypt or verify.
	// The oldest version that can encrypt or sign, or 0 for no minimum.
	MinEncryptionVersion Int  `json:"min_encryption_version,omitzero" widens:"down"`
	DeletionAllowed      Bool `json:"deletion_allowed,omitzero" widens:"on"` // Allow the key to be deleted.
	// Must be false, because private keys never leave the server.
	Exportable Bool `json:"exportable,omitzero" api:"compat"`
	// Must be false, because private keys never leave the server.
	AllowPlaintextBackup Bool `json:"allow_plaintext_backup,omitzero" api:"compat"`
	// The time between automatic rotations, such as `30d`. It must be at least an hour, or 0 to turn them off.
	AutoRotatePeriod Duration `json:"auto_rotate_period,omitzero" widens:"up unset=any"`
	// How long a new version stays pending before it signs or encrypts. It can be up to 90 days, and 0 activates a new
	// version immediately.
	RotationLeadTime Duration `json:"rotation_lead_time,omitzero" widens:"never"`
	// Report the signing version as `latest_version` to Vault's clients, such as cosign and Dex. They need this if
	// the key has a rotation lead time. It affects only reads without query parameters.
	LatestIsSigning Bool `json:"latest_is_signing,omitzero" widens:"never"`
	// Let anyone read the key's JWKS without a token, at `MOUNT/keys/NAME/jwks.json`. The key must be able to sign
	// JWTs.
	PublicJWKS Bool `json:"public_jwks,omitzero" widens:"on"`
	KeyLabels
}

// KeyTrimRequest is the body of POST :mount/keys/:name/trim. The response data is [KeyData].
type KeyTrimRequest struct {
	// The oldest version to keep. Earlier versions are erased permanently.
	MinAvailableVersion Int `json:"min_available_version,omitzero" api:"required"`
}

// KeysConfigRequest is the body of POST :mount/config/keys. Absent fields are left unchanged. The
// response data is [KeysConfig].
type KeysConfigRequest struct {
	// Prevent encrypt requests from creating a missing key.
	DisableUpsert Bool `json:"disable_upsert,omitzero" default:"true" widens:"off"`
	// How long a deleted key can be undeleted before it is destroyed. It can be from 0 to 365 days, and a change
	// doesn't affect keys that are already deleted. Shortening it, or setting it below 7 days, requires the `sudo`
	// capability.
	DeletionGracePeriod Duration `json:"deletion_grace_period,omitzero" default:"7d" api:"zero" widens:"down"`
}

// KeysConfig is the response data for GET :mount/config/keys: settings that all keys of a mount
// share.
type KeysConfig struct {
	// If false, an encrypt request creates a missing key for a caller who has the `create` capability.
	DisableUpsert       bool  `json:"disable_upsert"`
	DeletionGracePeriod int64 `json:"deletion_grace_period"` // The seconds from a key's deletion to its destruction.
}

// DeletedKeys is the response data for LIST :mount/keys?deleted=true and LIST jwt/issuers?deleted=true. It lists what
// is deleted but not yet destroyed.
type DeletedKeys struct {
	Keys    []string              `json:"keys"`     // The names of the deleted keys or issuers.
	KeyInfo map[string]DeletedKey `json:"key_info"` // The times of each deletion, by name.
}

// DeletedKey describes a deleted key or issuer.
type DeletedKey struct {
	DeletionTime time.Time `json:"deletion_time"` // When it was deleted.
	DestroyTime  time.Time `json:"destroy_time"`  // The earliest time at which it is destroyed.
}

// KeyData is the response data for reading, creating, configuring, or rotating a key.
type KeyData struct {
	Name         string `json:"name"`                   // The name of the key.
	Type         string `json:"type"`                   // The type of the key, such as `ecdsa-p256`.
	ParameterSet string `json:"parameter_set,omitzero"` // The parameter set of an `ml-dsa` key: 44, 65, or 87.
	// The key's versions, by number. For a key with more than 100 versions, only the newest are included by default.
	Keys KeyVersions `json:"keys"`
	// The number of the newest version. If `latest_is_signing` is set, a read without query parameters reports
	// `default_version` here instead.
	LatestVersion int `json:"latest_version"`
	// Whether a read without query parameters reports the signing version as `latest_version`.
	LatestIsSigning bool `json:"latest_is_signing,omitzero"`
	// Whether anyone can read the key's JWKS without a token.
	PublicJWKS bool `json:"public_jwks,omitzero"`
	// The version that signs and encrypts by default. Signet 0.4 omits this field.
	DefaultVersion       int    `json:"default_version,omitzero"`
	MinAvailableVersion  int    `json:"min_available_version"`  // The oldest version that hasn't been trimmed.
	MinDecryptionVersion int    `json:"min_decryption_version"` // The oldest version that can decrypt or verify.
	MinEncryptionVersion int    `json:"min_encryption_version"` // The oldest version that can encrypt or sign, or 0 for no minimum.
	AutoRotatePeriod     int64  `json:"auto_rotate_period"`     // The seconds between automatic rotations, or 0 if they are off.
	DeletionAllowed      bool   `json:"deletion_allowed"`       // Whether the key can be deleted.
	Derived              bool   `json:"derived"`                // Whether a separate key is derived for each context.
	KDF                  string `json:"kdf,omitzero"`           // For a derived key, always `hkdf_sha256`.
	// For a derived key, whether equal plaintexts in the same context encrypt to equal ciphertexts.
	ConvergentEncryption Bool `json:"convergent_encryption,omitzero"`
	// For a convergent key, always -1, which is what Vault reports for its current scheme.
	ConvergentVersion    int  `json:"convergent_encryption_version,omitzero"`
	Exportable           bool `json:"exportable"`             // Always false.
	AllowPlaintextBackup bool `json:"allow_plaintext_backup"` // Always false.
	// Whether the key was imported and hasn't been rotated since.
	ImportedKey        bool `json:"imported_key"`
	ImportedKeyRotates Bool `json:"imported_key_allow_rotation,omitzero"` // For an imported key, whether Signet may rotate it.
	SupportsEncryption bool `json:"supports_encryption"`                  // Whether keys of this type can encrypt.
	SupportsDecryption bool `json:"supports_decryption"`                  // Whether keys of this type can decrypt.
	SupportsSigning    bool `json:"supports_signing"`                     // Whether keys of this type can sign.
	SupportsDerivation bool `json:"supports_derivation"`                  // Whether keys of this type can be derived.
	KeySize            int  `json:"key_size,omitzero"`                    // The size of an HMAC key in bytes.
	// The seconds that a new version stays pending. It is absent if new versions are active immediately.
	RotationLeadTime int64  `json:"rotation_lead_time,omitzero"`
	Issuer           string `json:"issuer,omitzero"` // The issuer that owns the key. It is absent for a transit key.

	Description string            `json:"description,omitzero"` // What the key is for.
	Owner       string            `json:"owner,omitzero"`       // The person or team responsible for the key.
	Tags        map[string]string `json:"tags,omitempty"`       // The key's tags, by name.

	// The key's approval rule, if it has one.
	ApprovalRule *ApprovalRule `json:"approval_rule,omitzero"`

	// The states of a symmetric key's versions that aren't fully usable, by number. The state `spent` means that a
	// version still decrypts but has reached its limit of encryptions. An asymmetric key reports its states in `keys`.
	VersionStates map[string]string `json:"version_states,omitzero"`

	// The state and encryption count of each version in `keys`. It is returned only when you read a key, and earlier
	// releases omit it.
	VersionInfo map[string]KeyVersionInfo `json:"version_info,omitzero"`

	// The device, such as an HSM, that the key is in or is moving to. If it is present, every new version must be
	// adopted from a device. It is `unknown` if the current version was lost in a disaster recovery.
	Device string `json:"device,omitzero"`
	// The device key that the request adopted, or would adopt in a dry run. Other responses omit it.
	Adoption *DeviceAdoption `json:"adoption,omitzero"`
}

// KeyVersionInfo has the details of a key version that Vault doesn't report. The counts are present only for AES-GCM
// and `chacha20-poly1305` keys that aren't convergent, because only these have a limit.
type KeyVersionInfo struct {
	State string `json:"state"` // The version's state: `pending`, `active`, `suspended`, `retired`, `compromised`, or `destroyed`.
	// Whether the version counts as destroyed because it was lost in a disaster recovery. Restoring a later backup
	// brings it back.
	Lost bool `json:"lost,omitzero"`
	// Whether the version was marked as compromised, even if its state is `destroyed`.
	Compromised bool `json:"compromised,omitzero"`
	// An upper bound on the number of encryptions so far. Nodes reserve encryptions in blocks, so the actual number may
	// be lower.
	Encryptions     Int `json:"encryptions,omitzero"`
	EncryptionLimit Int `json:"encryption_limit,omitzero"` // The count at which the version stops encrypting, even if it is active.

	// When an asymmetric version became active. It is absent if the version never did, in lists, and in earlier
	// releases.
	ActivationTime time.Time `json:"activation_time,omitzero"`
}

// ExportPublicKey and [ExportCertificateChain] are the kinds that :mount/export/:kind/:name allows.
const ExportPublicKey = "public-key"

// KeyExport is the response data for GET :mount/export/:kind/:name[/:version].
type KeyExport struct {
	Name string `json:"name"` // The name of the key.
	Type string `json:"type"` // The type of the key.
	// The public keys or certificate chains, by version. Public keys have the same format as when you read the key,
	// unless the `format` parameter is `der` or `pem`.
	Keys map[string]string `json:"keys"`
}

// VersionSpent marks an active version that still decrypts but no longer encrypts. Either it has
// reached its safe limit of encryptions, or its encryption count is unknown after a restore.
const VersionSpent = "spent"

// KeyVersions maps decimal version numbers to versions.
type KeyVersions map[string]KeyVersion

// KeyVersion describes one key version. In JSON, a version of a symmetric key is only its creation time in Unix
// seconds.
//
// In Go, such a version has an empty Name.
type KeyVersion struct {
	Name string // The curve or key type, such as `P-256`, `ed25519`, or `rsa-2048`.
	// The public key in PEM, or the raw key in base64 for Ed25519 and ML-DSA. It is empty if you read a derived key
	// without a context. A read without query parameters also leaves it and `certificate_chain` empty for a version
	// that is suspended, compromised, or destroyed.
	PublicKey        string
	CertificateChain string    // The certificate chain in PEM, or empty if the version has none.
	CreationTime     time.Time // When the version was created.
	KID              string    // The key ID for JOSE headers, by default the RFC 7638 thumbprint.
	State            string    // The version's state: `pending`, `active`, `suspended`, `retired`, `compromised`, or `destroyed`.
	PublicOnly       bool      // Whether the version was imported without its private key.

	// The `kid` that the version had before it was imported. If it is present, use it instead of `kid` in JWT headers
	// and in your JWKS. It is only a label: audit records and receipts use `kid`.
	JWTKID string

	Device    string // The device that stores the private key, if Signet doesn't.
	DeviceKey string // The label of the key in the device.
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
	JWTKID           string    `json:"jwt_kid,omitzero"`
	Device           string    `json:"device,omitzero"`
	DeviceKey        string    `json:"device_key,omitzero"`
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
