package wire

import (
	"errors"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// Option values for sign, verify, encrypt and decrypt.
const (
	HashSHA1     = "sha1" // allowed for verification, but not for signing
	HashSHA2_224 = "sha2-224"
	HashSHA2_256 = "sha2-256" // the default hash
	HashSHA2_384 = "sha2-384"
	HashSHA2_512 = "sha2-512"
	HashSHA3_224 = "sha3-224"
	HashSHA3_256 = "sha3-256"
	HashSHA3_384 = "sha3-384"
	HashSHA3_512 = "sha3-512"
	HashNone     = "none" // allowed only for prehashed input with pkcs1v15 padding

	PaddingPSS      = "pss"      // the default padding for RSA signatures
	PaddingPKCS1v15 = "pkcs1v15" // for signatures only
	PaddingOAEP     = "oaep"     // the only padding for RSA encryption

	MarshalingASN1 = "asn1" // the default signature format: standard base64, with ECDSA signatures in DER
	MarshalingJWS  = "jws"  // unpadded base64url, with ECDSA signatures as R||S

	SaltAuto  = "auto"  // the default PSS salt length: the maximum when signing, detected when verifying
	SaltHash  = "hash"  // the PSS salt is as long as the hash
	SaltEmpty = "empty" // verify only: the PSS salt must be empty. The number 0 means SaltAuto, as in Vault
)

// MaxBatch is the maximum number of items in batch_input.
const MaxBatch = 1000

// ErrBatchTooLong is returned if batch_input has more than [MaxBatch] items. The limit is enforced
// while decoding, because a 32 MiB body can hold ten million empty items.
var ErrBatchTooLong = errors.New("more than 1000 items; send them in several requests")

// ErrWantBatch is returned if batch_input is not a list.
var ErrWantBatch = errors.New("want a list of items")

// Batch holds up to [MaxBatch] items. A null or absent field decodes to nil. An empty list decodes
// to an empty, non-nil Batch.
type Batch[T any] []T

// UnmarshalJSONFrom decodes a JSON list or null. It can fail with [ErrWantBatch], [ErrBatchTooLong]
// or an item's decoding error.
func (b *Batch[T]) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	switch dec.PeekKind() {
	case 'n':
		*b = nil
		return dec.SkipValue()
	case '[':
	default:
		return ErrWantBatch
	}
	if _, err := dec.ReadToken(); err != nil {
		return err
	}
	items := Batch[T]{}
	for dec.PeekKind() != ']' {
		if len(items) == MaxBatch {
			return ErrBatchTooLong
		}
		items = append(items, *new(T)) // decode in place to avoid an allocation per item
		if err := json.UnmarshalDecode(dec, &items[len(items)-1]); err != nil {
			return err
		}
	}
	*b = items
	_, err := dec.ReadToken()
	return err
}

// SignOptions are the options that signing and verification have in common.
type SignOptions struct {
	// The hash function. A hash in the path takes precedence. `sha1` is allowed only for verification, and `none` only
	// with `prehashed`. With an RSA key, `none` also needs `pkcs1v15`.
	HashAlgorithm string `json:"hash_algorithm,omitzero" default:"sha2-256" enum:"sha2-224 sha2-256 sha2-384 sha2-512 sha3-224 sha3-256 sha3-384 sha3-512 sha1 none"`
	Algorithm     string `json:"algorithm,omitzero" api:"compat"` // An older name for `hash_algorithm`.
	Prehashed     Bool   `json:"prehashed,omitzero"`              // Whether `input` is already a hash of the message.
	// The padding of an RSA signature. Other keys ignore it.
	SignatureAlgorithm string `json:"signature_algorithm,omitzero" default:"pss" enum:"pss pkcs1v15"`
	// The encoding of the signature. `asn1` is standard base64, with ECDSA signatures in DER. `jws` is unpadded
	// base64url, with ECDSA signatures in the form that JWTs use.
	MarshalingAlgorithm string `json:"marshaling_algorithm,omitzero" default:"asn1" enum:"asn1 jws"`
	// The salt length for RSA-PSS: `auto`, `hash`, a number of bytes, or `empty` (only for verification). As in Vault,
	// 0 means `auto`.
	SaltLength String `json:"salt_length,omitzero" default:"auto"`
}

// SignRequest is the body of POST :mount/sign/:name[/:hash]. It needs `input`, `claims`, or `batch_input`.
type SignRequest struct {
	SignOptions
	Input   Bytes `json:"input,omitzero"`   // The data to sign.
	Context Bytes `json:"context,omitzero"` // The context for key derivation. A derived key requires it, and other keys ignore it.
	// The key version to use. By default, or with 0, Signet uses the latest version that isn't pending.
	KeyVersion Int             `json:"key_version,omitzero"`
	BatchInput Batch[SignItem] `json:"batch_input,omitzero"` // Up to 1,000 items to process in one request, instead of a single input.

	// The claims of a JWT to sign instead of `input`, as a JSON object of up to 32 KiB or as a string that contains
	// one. They are copied into the token byte for byte. This field, `alg`, and `header` are Signet extensions.
	Claims jsontext.Value `json:"claims,omitzero"`
	// The JWT's algorithm, such as `RS256`. It is required for RSA and Ed25519 keys, and replaces the options for the
	// hash, padding, and encoding.
	Alg String `json:"alg,omitzero"`
	// Additional [header fields](keys/keys.md#jwts) of the JWT, as a JSON object. Signet sets `alg` and `kid`, and `typ` is
	// `JWT` by default.
	Header jsontext.Value `json:"header,omitzero"`

	// Up to 8 claims to record in plaintext in the audit log. Send `claims`, or a JWT without its signature as `input`.
	// This field is a Signet extension, and can't be used with `batch_input`, `prehashed`, or a derived key.
	AuditClaims StringList `json:"audit_claims,omitzero"`
}

// SignItem is one input in a batch.
type SignItem struct {
	Input Bytes `json:"input,omitzero"` // The data to sign. Either all items have this field, or all have `claims`.
	// The context for key derivation. A derived key requires it, and other keys ignore it.
	Context    Bytes  `json:"context,omitzero"`
	KeyVersion Int    `json:"key_version,omitzero"` // The key version to use, by default the request's `key_version`.
	Reference  string `json:"reference,omitzero"`   // Your label for this item, which its result repeats.

	Claims jsontext.Value `json:"claims,omitzero"` // The claims of a JWT to sign instead of `input`.
	Header jsontext.Value `json:"header,omitzero"` // The JWT's additional header fields, by default the request's.
}

// SignData is the response data for a single sign request.
type SignData struct {
	Signature  string `json:"signature"`           // The signature, as `vault:v<version>:<base64>`.
	KeyVersion int    `json:"key_version"`         // The key version that signed.
	PublicKey  string `json:"public_key,omitzero"` // For a derived key, the context's 32-byte public key in base64.

	Token *Secret `json:"token,omitzero"` // The complete JWT, if you sent `claims`.
	KID   string  `json:"kid,omitzero"`   // The `kid` in the JWT's header.
}

// BatchData is the response data for a batch. If an item fails, the HTTP status is 400 for encrypt and decrypt, and 200
// for other operations. An encrypt, decrypt, or rewrap request can choose another status with
// `partial_failure_response_code`.
type BatchData[T any] struct {
	BatchResults []T `json:"batch_results"` // One result for each input item, in the same order.
}

// ItemError is the error for one batch item. Both fields are absent if the item succeeded.
type ItemError struct {
	Error string `json:"error,omitzero"` // Why the item failed. It is absent if the item succeeded.
	Code  Code   `json:"code,omitzero"`  // The error code, if the item failed.
}

// SignResult is the result for one item of a batch sign request.
type SignResult struct {
	Signature  string `json:"signature,omitzero"`   // The signature, as `vault:v<version>:<base64>`.
	KeyVersion int    `json:"key_version,omitzero"` // The key version that signed.
	// For a derived key, the context's 32-byte public key in base64. As in Vault, the name has no underscore in a
	// batch.
	PublicKey string  `json:"publickey,omitzero"`
	Token     *Secret `json:"token,omitzero"` // The complete JWT, if you sent `claims`.
	KID       string  `json:"kid,omitzero"`   // The `kid` in the JWT's header.
	ItemError
	Reference string `json:"reference"` // The `reference` of the input item.
}

// VerifyRequest is the body of POST :mount/verify/:name[/:hash], which verifies a signature or an HMAC. It needs
// either `batch_input`, or `input` with `signature` or `hmac`. A batch can't mix signatures and HMACs.
type VerifyRequest struct {
	SignOptions
	Input     Bytes  `json:"input,omitzero"`             // The data that was signed or authenticated.
	Signature string `json:"signature,omitzero"`         // The signature to verify, with its `vault:v` prefix.
	HMAC      string `json:"hmac,omitzero"`              // The HMAC to verify, with its `vault:v` prefix.
	CMAC      string `json:"cmac,omitzero" api:"compat"` // Must be empty, because Signet doesn't support CMAC.
	// The context for key derivation. A derived key requires it, and other keys ignore it.
	Context Bytes `json:"context,omitzero"`
	// Up to 1,000 items to process in one request, instead of a single input.
	BatchInput Batch[VerifyItem] `json:"batch_input,omitzero"`
}

// VerifyItem is one input in a batch.
type VerifyItem struct {
	Input     Bytes  `json:"input,omitzero" api:"required"` // The data that was signed or authenticated.
	Signature string `json:"signature,omitzero"`            // The signature to verify, with its `vault:v` prefix.
	HMAC      string `json:"hmac,omitzero"`                 // The HMAC to verify, with its `vault:v` prefix.
	CMAC      string `json:"cmac,omitzero" api:"compat"`    // Must be empty, because Signet doesn't support CMAC.
	// The context for key derivation. A derived key requires it, and other keys ignore it.
	Context   Bytes  `json:"context,omitzero"`
	Reference string `json:"reference,omitzero"` // Your label for this item, which its result repeats.
}

// VerifyData is the response data for a single verify request. A well-formed signature that does
// not verify gives false with status 200; a malformed one gives a 400.
type VerifyData struct {
	Valid bool `json:"valid"` // Whether the signature or HMAC matches the input.
}

// VerifyResult is the result for one item of a batch verify request.
type VerifyResult struct {
	Valid bool `json:"valid"` // Whether the signature or HMAC matches the input.
	ItemError
	Reference string `json:"reference"` // The `reference` of the input item.
}

// EncryptRequest is the body of POST :mount/encrypt/:name. It needs either `plaintext` or `batch_input`. If the
// mount's `disable_upsert` setting is false, the request can create a missing key.
type EncryptRequest struct {
	Plaintext Bytes `json:"plaintext,omitzero"` // The data to encrypt. It may be empty.
	// Data that is authenticated but not encrypted. Decryption needs the same value.
	AssociatedData Bytes `json:"associated_data,omitzero"`
	// The context for key derivation. A derived key requires it, and other keys ignore it.
	Context Bytes `json:"context,omitzero"`
	Nonce   Bytes `json:"nonce,omitzero" api:"compat"` // Must be empty, because Signet generates its own nonces.
	// The key version to use. By default, or with 0, Signet uses the latest version that isn't pending.
	KeyVersion Int `json:"key_version,omitzero"`
	// The HTTP status to return if some items of a batch fail and others succeed. By default, it is 400.
	PartialFailureResponseCode Int `json:"partial_failure_response_code,omitzero"`
	// Up to 1,000 items to process in one request, instead of a single input.
	BatchInput Batch[EncryptItem] `json:"batch_input,omitzero"`
	// The padding for an RSA key. Other keys ignore it.
	PaddingScheme string `json:"padding_scheme,omitzero" default:"oaep" enum:"oaep"`
	Type          string `json:"type,omitzero" default:"aes256-gcm96"` // The type of the key, if this request creates it.
	// Whether the key is convergent, if this request creates it. It requires `context`.
	ConvergentEncryption Bool `json:"convergent_encryption,omitzero"`
}

// EncryptItem is one input in a batch.
type EncryptItem struct {
	Plaintext Bytes `json:"plaintext,omitzero" api:"required"` // The data to encrypt. It may be empty.
	// Data that is authenticated but not encrypted. Decryption needs the same value.
	AssociatedData Bytes `json:"associated_data,omitzero"`
	// The context for key derivation. A derived key requires it, and other keys ignore it.
	Context    Bytes  `json:"context,omitzero"`
	Nonce      Bytes  `json:"nonce,omitzero" api:"compat"` // Must be empty, because Signet generates its own nonces.
	KeyVersion Int    `json:"key_version,omitzero"`        // The key version to use, by default the request's `key_version`.
	Reference  string `json:"reference,omitzero"`          // Your label for this item, which its result repeats.
	// The padding for an RSA key. Other keys ignore it.
	PaddingScheme string `json:"padding_scheme,omitzero" default:"oaep" enum:"oaep"`
}

// EncryptData is the response data for a single encrypt or rewrap request.
type EncryptData struct {
	Ciphertext string `json:"ciphertext"`  // The ciphertext, as `vault:v<version>:<base64>`.
	KeyVersion int    `json:"key_version"` // The key version that encrypted.
}

// EncryptResult is the result for one item of a batch encrypt or rewrap request.
type EncryptResult struct {
	Ciphertext string `json:"ciphertext,omitzero"`  // The ciphertext, as `vault:v<version>:<base64>`.
	KeyVersion int    `json:"key_version,omitzero"` // The key version that encrypted.
	ItemError
	Reference string `json:"reference"` // The `reference` of the input item.
}

// DecryptRequest is the body of POST :mount/decrypt/:name. It needs either `ciphertext` or `batch_input`.
type DecryptRequest struct {
	Ciphertext     string `json:"ciphertext,omitzero"`      // The ciphertext, with its `vault:v` prefix.
	AssociatedData Bytes  `json:"associated_data,omitzero"` // The associated data that was given for encryption.
	// The context for key derivation. A derived key requires it, and other keys ignore it.
	Context Bytes `json:"context,omitzero"`
	Nonce   Bytes `json:"nonce,omitzero" api:"compat"` // Ignored, because a ciphertext contains its nonce.
	// The HTTP status to return if some items of a batch fail and others succeed. By default, it is 400.
	PartialFailureResponseCode Int `json:"partial_failure_response_code,omitzero"`
	// Up to 1,000 items to process in one request, instead of a single input.
	BatchInput Batch[DecryptItem] `json:"batch_input,omitzero"`
	// The padding for an RSA key. Other keys ignore it.
	PaddingScheme string `json:"padding_scheme,omitzero" default:"oaep" enum:"oaep"`
}

// DecryptItem is one input in a batch.
type DecryptItem struct {
	Ciphertext     string `json:"ciphertext,omitzero" api:"required"` // The ciphertext, with its `vault:v` prefix.
	AssociatedData Bytes  `json:"associated_data,omitzero"`           // The associated data that was given for encryption.
	// The context for key derivation. A derived key requires it, and other keys ignore it.
	Context   Bytes  `json:"context,omitzero"`
	Nonce     Bytes  `json:"nonce,omitzero" api:"compat"` // Ignored, because a ciphertext contains its nonce.
	Reference string `json:"reference,omitzero"`          // Your label for this item, which its result repeats.
	// The padding for an RSA key. Other keys ignore it.
	PaddingScheme string `json:"padding_scheme,omitzero" default:"oaep" enum:"oaep"`
}

// DecryptData is the response data for a single decrypt request.
type DecryptData struct {
	Plaintext Bytes `json:"plaintext"` // The decrypted data.
}

// DecryptResult is the result for one item of a batch decrypt request.
type DecryptResult struct {
	Plaintext Bytes `json:"plaintext"` // The decrypted data. It is empty if the item failed.
	ItemError
	Reference string `json:"reference"` // The `reference` of the input item.
}
