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

// RandomRequest is the body of POST <mount>/random[/:source][/:bytes]. Path parameters take
// precedence over the body.
type RandomRequest struct {
	Bytes      Int               `json:"bytes,omitzero"`  // number of random bytes; the default is 32
	Format     string            `json:"format,omitzero"` // "base64" (default) or "hex"
	Source     string            `json:"source,omitzero"` // "platform" (default) or "all"; they are equivalent
	BatchInput Batch[RandomItem] `json:"batch_input,omitzero"`
}

// RandomItem requests one random value in a batch.
type RandomItem struct {
	Bytes     Int    `json:"bytes,omitzero"`
	Format    string `json:"format,omitzero"` // defaults to the request's format
	Reference string `json:"reference,omitzero"`
}

// RandomData is the response data for a non-batch request for random bytes.
type RandomData struct {
	RandomBytes Secret `json:"random_bytes"`
}

// RandomResult is the result for one item of a batch request for random bytes.
type RandomResult struct {
	RandomBytes Secret `json:"random_bytes,omitzero"`
	ItemError
	Reference string `json:"reference"`
}

// HashRequest is the body of POST <mount>/hash[/:algorithm].
type HashRequest struct {
	Input      Bytes           `json:"input,omitzero"`
	Algorithm  string          `json:"algorithm,omitzero"` // sha2-256 if absent
	Format     string          `json:"format,omitzero"`    // "hex" (default) or "base64"
	BatchInput Batch[HashItem] `json:"batch_input,omitzero"`
}

// HashItem is one input in a batch.
type HashItem struct {
	Input     Bytes  `json:"input,omitzero"`
	Reference string `json:"reference,omitzero"`
}

// HashData is the response data for a single hash request.
type HashData struct {
	Sum string `json:"sum"`
}

// HashResult is the result for one item of a batch hash request.
type HashResult struct {
	Sum string `json:"sum,omitzero"`
	ItemError
	Reference string `json:"reference"`
}
