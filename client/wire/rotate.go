package wire

import "time"

// BarrierStatus is the response data for GET sys/key-status. It describes the current version of the barrier key, which
// encrypts the data that Signet stores.
type BarrierStatus struct {
	Term        uint64    `json:"term"`         // The version of the barrier key, starting at 1. It is unrelated to Raft terms.
	InstallTime time.Time `json:"install_time"` // When this version became active.
	Encryptions uint64    `json:"encryptions"`  // The number of changes that this version has encrypted.
}

// RotationConfig is the response data for GET sys/rotate/config: the settings for automatic barrier
// key rotation.
type RotationConfig struct {
	Enabled       bool   `json:"enabled"`        // Whether the barrier key is rotated automatically.
	MaxOperations uint64 `json:"max_operations"` // The number of encryptions after which the barrier key is rotated.
	Interval      int64  `json:"interval"`       // The age in seconds at which the barrier key is rotated, or 0 for no age limit.
}

// RotationRequest is the body of POST sys/rotate/config. Absent fields are left unchanged.
type RotationRequest struct {
	Enabled Bool `json:"enabled,omitzero" default:"true"` // Rotate the barrier key automatically.
	// The number of encryptions after which the barrier key is rotated. It must be at least 1,000.
	MaxOperations Int `json:"max_operations,omitzero" default:"4294967296"`
	// The age at which the barrier key is rotated. It must be at least 24 hours, or 0 for no age limit.
	Interval Duration `json:"interval,omitzero" default:"90d" api:"zero"`
}
