package wire

import "time"

// AuditWitness is the status of an external witness that cosigns a node's checkpoints (c2sp.org/tlog-witness).
type AuditWitness struct {
	Name string `json:"name"` // The name of the witness in the node's configuration.
	Key  string `json:"key"`  // The witness's verifier key, as configured.

	// The tree size of the last checkpoint that it cosigned. It is absent if it never has.
	Size     int64     `json:"size,omitzero"`
	Time     time.Time `json:"time,omitzero"`     // The time of that cosignature, by the witness's clock.
	Cosigned bool      `json:"cosigned,omitzero"` // Whether the log's current checkpoint has its cosignature.

	Waiting time.Time `json:"waiting,omitzero"` // Since when checkpoints have been waiting for its cosignature.
	Error   string    `json:"error,omitempty"`  // Why the last attempt failed. It is absent after a success.
	// True if the witness doesn't know this log. Give its operator the log's `origin` and `key`.
	Unregistered bool `json:"unregistered,omitzero"`
}
