package wire

// MigrateSealRequest is the body of POST sys/migrate-seal, which requires sudo. The migration
// stores one encrypted copy of the root key for each seal configured on the node, and drops the
// copies of all other seals.
type MigrateSealRequest struct {
	// The only type of seal to keep. `shamir` turns auto-unseal off. By default, all configured seals are used.
	To string `json:"to,omitzero" enum:"transit exec shamir"`
}

// SealMigration is the response data for a [MigrateSealRequest].
type SealMigration struct {
	Type     string `json:"type"`     // The seal type of the first entry in `wrappings`, or `shamir` if there is none.
	Revision uint64 `json:"revision"` // A counter that increases whenever `wrappings` changes.
	// The encrypted copies of the root key, one for each seal. The list is empty for `shamir`.
	Wrappings []SealWrapping `json:"wrappings"`
}

// SealWrapping describes one copy of the root key, encrypted by an external KMS for auto-unseal.
type SealWrapping struct {
	Type    string `json:"type"`             // The seal type: `transit` or `exec`.
	Name    string `json:"name"`             // The name of the seal.
	Version uint32 `json:"version,omitzero"` // The version of the external KMS key, if it is known.
}
