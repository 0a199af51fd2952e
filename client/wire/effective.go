package wire

// Everywhere means that a write is enforced on every node. It is the value of [Effective.Effective]
// and of the [HeaderEffective] header.
const Everywhere = "everywhere"

// Effective is embedded in the response data of Signet-specific writes that revoke or restrict
// something. Vault-compatible endpoints report the same in HeaderEffective and HeaderBarrierMS.
type Effective struct {
	Effective string `json:"effective,omitzero"` // every node applies the write to all requests that start after this response
	BarrierMS int64  `json:"barrier_ms"`         // milliseconds, rounded up, that the committed write waited to be enforced on every node (the revocation barrier)
}
