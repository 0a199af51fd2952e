package wire

// Everywhere means that a write is enforced on every node. It is the value of [Effective.Effective]
// and of the [HeaderEffective] header.
const Everywhere = "everywhere"

// Effective confirms that a revocation or restriction is enforced on every node. Signet-specific
// endpoints embed it in their response data. Vault-compatible endpoints send HeaderEffective and
// HeaderBarrierMS instead.
type Effective struct {
	Effective string `json:"effective,omitzero"` // "everywhere": every node enforces the write for requests that start after this response
	BarrierMS int64  `json:"barrier_ms"`         // time from the write's commit until every node enforced it, in milliseconds, rounded up
}
