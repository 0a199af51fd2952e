package wire

// MigrateSealRequest is the body of POST sys/migrate-seal, which requires sudo. The migration
// stores one encrypted copy of the root key for each seal configured on the node, and drops the
// copies of all other seals.
type MigrateSealRequest struct {
	// To limits the migration to one seal type, "transit" or "exec". The value "shamir" turns
	// auto-unseal off.
	To string `json:"to,omitzero"`
}

// SealMigration is the response data for a [MigrateSealRequest].
type SealMigration struct {
	Type      string         `json:"type"`      // seal type of the first entry in wrappings, or "shamir" if there is none
	Revision  uint64         `json:"revision"`  // counter that increases whenever the wrappings change
	Wrappings []SealWrapping `json:"wrappings"` // the root key's encrypted copies, one per seal; empty for "shamir"
}

// SealWrapping describes one copy of the root key, encrypted by an external KMS for auto-unseal.
type SealWrapping struct {
	Type    string `json:"type"` // seal type: "transit" or "exec"
	Name    string `json:"name"`
	Version uint32 `json:"version,omitzero"` // version of the external KMS key, if known
}
