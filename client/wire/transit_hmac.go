package wire

// HMACRequest is the body of POST :mount/hmac/:name[/:algorithm]. It needs either `input` or `batch_input`. Every key
// type supports HMAC.
type HMACRequest struct {
	// The hash function. A hash in the path takes precedence.
	HashAlgorithm string `json:"hash_algorithm,omitzero" default:"sha2-256" enum:"sha2-224 sha2-256 sha2-384 sha2-512 sha3-224 sha3-256 sha3-384 sha3-512"`
	Algorithm     string `json:"algorithm,omitzero" api:"compat"` // An older name for `hash_algorithm`.
	Input         Bytes  `json:"input,omitzero"`                  // The data to authenticate.
	Context       Bytes  `json:"context,omitzero" api:"compat"`   // Ignored, because HMAC keys aren't derived.
	// The key version to use. By default, or with 0, Signet uses the latest version that isn't pending.
	KeyVersion Int             `json:"key_version,omitzero"`
	BatchInput Batch[HMACItem] `json:"batch_input,omitzero"` // Up to 1,000 items to process in one request, instead of a single input.
}

// HMACItem is one input in a batch.
type HMACItem struct {
	Input      Bytes  `json:"input,omitzero" api:"required"` // The data to authenticate.
	Context    Bytes  `json:"context,omitzero" api:"compat"` // Ignored, because HMAC keys aren't derived.
	KeyVersion Int    `json:"key_version,omitzero"`          // The key version to use, by default the request's `key_version`.
	Reference  string `json:"reference,omitzero"`            // Your label for this item, which its result repeats.
}

// HMACData is the response data for a single HMAC request.
type HMACData struct {
	HMAC string `json:"hmac"` // The HMAC, as `vault:v<version>:<base64>`.
}

// HMACResult is the result for one item of a batch HMAC request.
type HMACResult struct {
	HMAC string `json:"hmac,omitzero"` // The HMAC, as `vault:v<version>:<base64>`.
	ItemError
	Reference string `json:"reference"` // The `reference` of the input item.
}
