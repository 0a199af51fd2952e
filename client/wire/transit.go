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

// SignOptions are common to sign and verify.
type SignOptions struct {
	HashAlgorithm       string `json:"hash_algorithm,omitzero"`
	Algorithm           string `json:"algorithm,omitzero"` // old name for hash_algorithm
	Prehashed           Bool   `json:"prehashed,omitzero"`
	SignatureAlgorithm  string `json:"signature_algorithm,omitzero"`
	MarshalingAlgorithm string `json:"marshaling_algorithm,omitzero"`
	SaltLength          String `json:"salt_length,omitzero"` // RSA-PSS salt length: "auto" or 0, "hash", a number of bytes, or "empty" (verify only)
}

// SignRequest is the body of POST <mount>/sign/:name[/:hash]. Input is required unless BatchInput
// is non-nil. Decoding fails if batch_input is not a list.
type SignRequest struct {
	SignOptions
	Input      Bytes           `json:"input,omitzero"`
	Context    Bytes           `json:"context,omitzero"`
	KeyVersion Int             `json:"key_version,omitzero"` // 0 means the latest version
	BatchInput Batch[SignItem] `json:"batch_input,omitzero"`

	// AuditClaims names up to 8 claims that the audit record shows in clear. Input must then be a JWT
	// without its signature. It is a Signet extension.
	AuditClaims StringList `json:"audit_claims,omitzero"`
}

// SignItem is one input in a batch.
type SignItem struct {
	Input      Bytes  `json:"input,omitzero"`
	Context    Bytes  `json:"context,omitzero"`
	KeyVersion Int    `json:"key_version,omitzero"` // defaults to the request's key_version
	Reference  string `json:"reference,omitzero"`   // caller's label for this item, echoed in its result
}

// SignData is the response data for a single sign request.
type SignData struct {
	Signature  string `json:"signature"` // vault:v<N>:<base64>
	KeyVersion int    `json:"key_version"`
	PublicKey  string `json:"public_key,omitzero"` // derived keys only: the 32 bytes of the context's public key, in base64
}

// BatchData is the response data for a batch: one result per item, in order, each with its own
// error. If an item fails, the HTTP status is 400 for encrypt and decrypt, and 200 for other
// operations. An encrypt, decrypt or rewrap request can choose another status with
// PartialFailureResponseCode. Encrypt and decrypt ignore that field if every item failed.
type BatchData[T any] struct {
	BatchResults []T `json:"batch_results"`
}

// ItemError is the error for one batch item. Both fields are empty on success.
type ItemError struct {
	Error string `json:"error,omitzero"`
	Code  Code   `json:"code,omitzero"`
}

// SignResult is the result for one item of a batch sign request.
type SignResult struct {
	Signature  string `json:"signature,omitzero"`
	KeyVersion int    `json:"key_version,omitzero"`
	PublicKey  string `json:"publickey,omitzero"` // as in SignData; Vault spells the name differently in a batch
	ItemError
	Reference string `json:"reference"`
}

// VerifyRequest is the body of POST <mount>/verify/:name[/:hash], which verifies a signature or an
// HMAC. Keys of every type support HMACs. A batch cannot mix signatures and HMACs. The CMAC field
// is unsupported: a request that sets it is rejected.
type VerifyRequest struct {
	SignOptions
	Input      Bytes             `json:"input,omitzero"`
	Signature  string            `json:"signature,omitzero"`
	HMAC       string            `json:"hmac,omitzero"`
	CMAC       string            `json:"cmac,omitzero"`
	Context    Bytes             `json:"context,omitzero"`
	BatchInput Batch[VerifyItem] `json:"batch_input,omitzero"`
}

// VerifyItem is one input in a batch.
type VerifyItem struct {
	Input     Bytes  `json:"input,omitzero"`
	Signature string `json:"signature,omitzero"`
	HMAC      string `json:"hmac,omitzero"`
	CMAC      string `json:"cmac,omitzero"`
	Context   Bytes  `json:"context,omitzero"`
	Reference string `json:"reference,omitzero"`
}

// VerifyData is the response data for a single verify request. A well-formed signature that does
// not verify gives false with status 200; a malformed one gives a 400.
type VerifyData struct {
	Valid bool `json:"valid"`
}

// VerifyResult is the result for one item of a batch verify request.
type VerifyResult struct {
	Valid bool `json:"valid"`
	ItemError
	Reference string `json:"reference"`
}

// EncryptRequest is the body of POST <mount>/encrypt/:name. Plaintext may be empty, but is required
// unless BatchInput is present. Type and ConvergentEncryption apply only if the request creates the
// key; see [KeysConfig].
type EncryptRequest struct {
	Plaintext                  Bytes              `json:"plaintext,omitzero"`
	AssociatedData             Bytes              `json:"associated_data,omitzero"`
	Context                    Bytes              `json:"context,omitzero"` // required by a derived key, ignored by others
	Nonce                      Bytes              `json:"nonce,omitzero"`   // rejected with a 400 unless empty: the server generates nonces
	KeyVersion                 Int                `json:"key_version,omitzero"`
	PartialFailureResponseCode Int                `json:"partial_failure_response_code,omitzero"`
	BatchInput                 Batch[EncryptItem] `json:"batch_input,omitzero"`
	PaddingScheme              string             `json:"padding_scheme,omitzero"`        // RSA keys only: oaep (the default)
	Type                       string             `json:"type,omitzero"`                  // type of the new key; default aes256-gcm96
	ConvergentEncryption       Bool               `json:"convergent_encryption,omitzero"` // whether the new key is convergent; needs a context
}

// EncryptItem is one input in a batch.
type EncryptItem struct {
	Plaintext      Bytes  `json:"plaintext,omitzero"`
	AssociatedData Bytes  `json:"associated_data,omitzero"`
	Context        Bytes  `json:"context,omitzero"`
	Nonce          Bytes  `json:"nonce,omitzero"`
	KeyVersion     Int    `json:"key_version,omitzero"`
	Reference      string `json:"reference,omitzero"`
	PaddingScheme  string `json:"padding_scheme,omitzero"`
}

// EncryptData is the response data for a single encrypt request.
type EncryptData struct {
	Ciphertext string `json:"ciphertext"` // vault:v<N>:<base64>
	KeyVersion int    `json:"key_version"`
}

// EncryptResult is the result for one item of a batch encrypt request.
type EncryptResult struct {
	Ciphertext string `json:"ciphertext,omitzero"`
	KeyVersion int    `json:"key_version,omitzero"`
	ItemError
	Reference string `json:"reference"`
}

// DecryptRequest is the body of POST <mount>/decrypt/:name.
type DecryptRequest struct {
	Ciphertext                 string             `json:"ciphertext,omitzero"`
	AssociatedData             Bytes              `json:"associated_data,omitzero"`
	Context                    Bytes              `json:"context,omitzero"`
	Nonce                      Bytes              `json:"nonce,omitzero"`
	PartialFailureResponseCode Int                `json:"partial_failure_response_code,omitzero"`
	BatchInput                 Batch[DecryptItem] `json:"batch_input,omitzero"`
	PaddingScheme              string             `json:"padding_scheme,omitzero"` // RSA keys only: oaep (the default)
}

// DecryptItem is one input in a batch.
type DecryptItem struct {
	Ciphertext     string `json:"ciphertext,omitzero"`
	AssociatedData Bytes  `json:"associated_data,omitzero"`
	Context        Bytes  `json:"context,omitzero"`
	Nonce          Bytes  `json:"nonce,omitzero"`
	Reference      string `json:"reference,omitzero"`
	PaddingScheme  string `json:"padding_scheme,omitzero"`
}

// DecryptData is the response data for a single decrypt request. Plaintext is always present.
type DecryptData struct {
	Plaintext Bytes `json:"plaintext"`
}

// DecryptResult is the result for one item of a decrypt batch. Plaintext is empty on error.
type DecryptResult struct {
	Plaintext Bytes `json:"plaintext"`
	ItemError
	Reference string `json:"reference"`
}
