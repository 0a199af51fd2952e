package wire

// RewrapRequest is the body of POST :mount/rewrap/:name, which re-encrypts a ciphertext on the server with another
// version of the same key. It needs either `ciphertext` or `batch_input`. The response data is [EncryptData], or a
// batch of [EncryptResult].
type RewrapRequest struct {
	Ciphertext     string `json:"ciphertext,omitzero"`      // The ciphertext, with its `vault:v` prefix.
	AssociatedData Bytes  `json:"associated_data,omitzero"` // The associated data of both the old and the new ciphertext.
	// The context for key derivation. A derived key requires it, and other keys ignore it.
	Context Bytes `json:"context,omitzero"`
	Nonce   Bytes `json:"nonce,omitzero" api:"compat"` // Must be empty, because Signet generates its own nonces.
	// The key version to encrypt with. By default, or with 0, Signet uses the latest version that isn't pending.
	KeyVersion Int `json:"key_version,omitzero"`
	// The HTTP status to return if any item of a batch fails. By default, it is 200.
	PartialFailureResponseCode Int `json:"partial_failure_response_code,omitzero"`
	// Up to 1,000 items to process in one request, instead of a single input.
	BatchInput Batch[RewrapItem] `json:"batch_input,omitzero"`
	// The padding of the old ciphertext, for an RSA key.
	DecryptPaddingScheme string `json:"decrypt_padding_scheme,omitzero" default:"oaep" enum:"oaep"`
	// The padding of the new ciphertext, for an RSA key.
	EncryptPaddingScheme string `json:"encrypt_padding_scheme,omitzero" default:"oaep" enum:"oaep"`
}

// RewrapItem is one ciphertext in a batch.
type RewrapItem struct {
	Ciphertext     string `json:"ciphertext,omitzero" api:"required"` // The ciphertext, with its `vault:v` prefix.
	AssociatedData Bytes  `json:"associated_data,omitzero"`           // The associated data of both the old and the new ciphertext.
	// The context for key derivation. A derived key requires it, and other keys ignore it.
	Context    Bytes  `json:"context,omitzero"`
	Nonce      Bytes  `json:"nonce,omitzero" api:"compat"` // Must be empty, because Signet generates its own nonces.
	KeyVersion Int    `json:"key_version,omitzero"`        // The key version to use, by default the request's `key_version`.
	Reference  string `json:"reference,omitzero"`          // Your label for this item, which its result repeats.
	// The padding of the old ciphertext, for an RSA key.
	DecryptPaddingScheme string `json:"decrypt_padding_scheme,omitzero" default:"oaep" enum:"oaep"`
	// The padding of the new ciphertext, for an RSA key.
	EncryptPaddingScheme string `json:"encrypt_padding_scheme,omitzero" default:"oaep" enum:"oaep"`
}

// DataKeyRequest is the body of POST :mount/datakey/plaintext/:name or
// :mount/datakey/wrapped/:name.
type DataKeyRequest struct {
	Bits Int `json:"bits,omitzero" default:"256"` // The size of the data key in bits: 128, 256, or 512.
	// Data that is authenticated but not encrypted. Decryption needs the same value.
	AssociatedData Bytes `json:"associated_data,omitzero"`
	// The context for key derivation. A derived key requires it, and other keys ignore it.
	Context Bytes `json:"context,omitzero"`
	Nonce   Bytes `json:"nonce,omitzero" api:"compat"` // Must be empty, because Signet generates its own nonces.
	// The key version to use. By default, or with 0, Signet uses the latest version that isn't pending.
	KeyVersion Int `json:"key_version,omitzero"`
	// The padding for an RSA key. Other keys ignore it.
	PaddingScheme string `json:"padding_scheme,omitzero" default:"oaep" enum:"oaep"`
}

// DataKeyData is the response data for a [DataKeyRequest].
type DataKeyData struct {
	Plaintext  Bytes  `json:"plaintext,omitzero"` // The data key. The `datakey/wrapped` endpoint omits it.
	Ciphertext string `json:"ciphertext"`         // The encrypted data key, as `vault:v<version>:<base64>`.
	KeyVersion int    `json:"key_version"`        // The key version that encrypted the data key.
}
