package wire

import "time"

// BarrierStatus is the response data for GET sys/key-status. It describes the active barrier key
// version, which encrypts all new data.
type BarrierStatus struct {
	Term        uint64    `json:"term"`         // version of the encryption barrier's key, starting at 1; not a raft term
	InstallTime time.Time `json:"install_time"` // when this version became active, in RFC 3339 with nanoseconds
	Encryptions uint64    `json:"encryptions"`  // number of changes encrypted under this version
}

// RotationConfig is the response data for GET sys/rotate/config: the settings for automatic barrier
// key rotation.
type RotationConfig struct {
	Enabled       bool   `json:"enabled"`
	MaxOperations uint64 `json:"max_operations"` // number of encryptions after which the barrier key is rotated
	Interval      int64  `json:"interval"`       // age in seconds at which the barrier key is rotated; 0 means no age limit
}

// RotationRequest is the body of POST sys/rotate/config. Absent fields are left unchanged.
type RotationRequest struct {
	Enabled       Bool     `json:"enabled,omitzero"`
	MaxOperations Int      `json:"max_operations,omitzero"` // number of encryptions after which the barrier key is rotated; at least 1000
	Interval      Duration `json:"interval,omitzero"`       // age at which the barrier key is rotated: at least 24h, or 0 for no age limit
}
