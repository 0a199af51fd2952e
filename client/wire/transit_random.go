package wire

// Output formats for random bytes and hashes.
const (
	FormatBase64 = "base64" // default format of the random endpoint
	FormatHex    = "hex"    // default format of the hash endpoint
)

// Size limits for the random endpoint, in bytes.
const (
	MaxRandom      = 128 << 10 // limit for one request or one batch item
	MaxRandomBatch = 1 << 20   // limit for all items of a batch together
)

// RandomRequest is the body of POST :mount/random[/:source][/:bytes]. Path parameters take
// precedence over the body.
type RandomRequest struct {
	Bytes  Int    `json:"bytes,omitzero" default:"32" api:"zero"`             // The number of random bytes, from 1 to 131,072.
	Format string `json:"format,omitzero" default:"base64" enum:"base64 hex"` // The encoding of the result.
	// The source of randomness. Both values mean the operating system.
	Source string `json:"source,omitzero" default:"platform" enum:"platform all"`
	// Up to 1,000 values to generate in one request, with at most 1 MiB in total.
	BatchInput Batch[RandomItem] `json:"batch_input,omitzero"`
}

// RandomItem requests one random value in a batch.
type RandomItem struct {
	Bytes     Int    `json:"bytes,omitzero"`                    // The number of random bytes, from 1 to 131,072.
	Format    string `json:"format,omitzero" enum:"base64 hex"` // The encoding of the result, by default the request's `format`.
	Reference string `json:"reference,omitzero"`                // Your label for this item, which its result repeats.
}

// RandomData is the response data for a non-batch request for random bytes.
type RandomData struct {
	RandomBytes Secret `json:"random_bytes"` // The random bytes, in the requested format.
}

// RandomResult is the result for one item of a batch request for random bytes.
type RandomResult struct {
	RandomBytes Secret `json:"random_bytes,omitzero"` // The random bytes, in the requested format.
	ItemError
	Reference string `json:"reference"` // The `reference` of the input item.
}

// HashRequest is the body of POST :mount/hash[/:algorithm]. It needs either `input` or `batch_input`.
type HashRequest struct {
	Input Bytes `json:"input,omitzero"` // The data to hash.
	// The hash function. A hash in the path takes precedence.
	Algorithm string `json:"algorithm,omitzero" default:"sha2-256" enum:"sha2-224 sha2-256 sha2-384 sha2-512 sha3-224 sha3-256 sha3-384 sha3-512"`
	Format    string `json:"format,omitzero" default:"hex" enum:"hex base64"` // The encoding of the result.
	// Up to 1,000 items to process in one request, instead of a single input.
	BatchInput Batch[HashItem] `json:"batch_input,omitzero"`
}

// HashItem is one input in a batch.
type HashItem struct {
	Input     Bytes  `json:"input,omitzero" api:"required"` // The data to hash.
	Reference string `json:"reference,omitzero"`            // Your label for this item, which its result repeats.
}

// HashData is the response data for a single hash request.
type HashData struct {
	Sum string `json:"sum"` // The hash, in the requested format.
}

// HashResult is the result for one item of a batch hash request.
type HashResult struct {
	Sum string `json:"sum,omitzero"` // The hash, in the requested format.
	ItemError
	Reference string `json:"reference"` // The `reference` of the input item.
}
