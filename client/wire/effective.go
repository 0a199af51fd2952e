package wire

// Everywhere is the value of Effective.Effective and of HeaderEffective.
const Everywhere = "everywhere"

// Effective is embedded in the response data of Signet-specific writes that revoke or restrict
// something. Vault-compatible endpoints report the same in HeaderEffective and HeaderBarrierMS.
type Effective struct {
	Effective string `json:"effective,omitzero"` // every node applies the write to all requests that start after this response
	BarrierMS int64  `json:"barrier_ms"`         // milliseconds spent in the revocation barrier after the commit, rounded up
}
