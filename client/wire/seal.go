package wire

// MigrateSealRequest is the body of POST sys/migrate-seal, which rewraps the root key under exactly
// the seals configured on the node. It requires sudo.
type MigrateSealRequest struct {
	// To limits the migration to one seal type, "transit" or "exec". "shamir" removes all
	// wrappings.
	To string `json:"to,omitzero"`
}

// SealMigration is the response data for a [MigrateSealRequest].
type SealMigration struct {
	Type      string         `json:"type"`      // "shamir", or the type of the first wrapping
	Revision  uint64         `json:"revision"`  // incremented on each change
	Wrappings []SealWrapping `json:"wrappings"` // empty for "shamir"
}

// SealWrapping names one wrapping of the root key.
type SealWrapping struct {
	Type    string `json:"type"` // "transit", "exec"
	Name    string `json:"name"`
	Version uint32 `json:"version,omitzero"` // version of the external KMS key, if known
}
