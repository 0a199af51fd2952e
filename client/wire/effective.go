package wire

// Everywhere means that a write is enforced on every node. It is the value of [Effective.Effective]
// and of the [HeaderEffective] header.
const Everywhere = "everywhere"

// Effective confirms that every node enforces a revocation or restriction. Signet's own endpoints include it in their
// response data, and Vault-compatible endpoints send the same values in headers.
//
// The headers are [HeaderEffective] and [HeaderBarrierMS].
type Effective struct {
	// The value `everywhere` means that every node enforces the change for requests that start after this response.
	Effective string `json:"effective,omitzero"`
	BarrierMS int64  `json:"barrier_ms"` // The time from the commit until every node enforced the change, in milliseconds, rounded up.
}
