package wire

import "time"

// AuditWitness is what a node knows of one outside witness of its log (c2sp.org/tlog-witness).
type AuditWitness struct {
	Name string `json:"name"` // of its block in the node's configuration
	Key  string `json:"key"`  // its verifier key, as configured

	Size     int64     `json:"size,omitzero"`     // of the last checkpoint that it cosigned; absent if it never did
	Time     time.Time `json:"time,omitzero"`     // of that cosignature, by the witness's clock
	Cosigned bool      `json:"cosigned,omitzero"` // the log's Checkpoint has its cosignature

	Waiting time.Time `json:"waiting,omitzero"` // since when checkpoints wait for its cosignature
	Error   string    `json:"error,omitempty"`  // why the last attempt failed; absent after a success
	// Unregistered means that it does not know the log. Its operator needs the log's Origin and Key.
	Unregistered bool `json:"unregistered,omitzero"`
}
