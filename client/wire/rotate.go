package wire

import "time"

// BarrierStatus is the response data for GET sys/key-status. It describes the active barrier key
// version, which encrypts all new data.
type BarrierStatus struct {
	Term        uint64    `json:"term"`         // version of the encryption barrier's key, starting at 1; not a raft term
	InstallTime time.Time `json:"install_time"` // RFC 3339 with nanoseconds
	Encryptions uint64    `json:"encryptions"`  // number of changes encrypted under this version
}

// RotationConfig is the response data for GET sys/rotate/config: the settings for automatic barrier
// key rotation.
type RotationConfig struct {
	Enabled       bool   `json:"enabled"`
	MaxOperations uint64 `json:"max_operations"` // rotate after encrypting this many changes
	Interval      int64  `json:"interval"`       // rotate at this age in seconds; 0 rotates only by usage
}

// RotationRequest is the body of POST sys/rotate/config. Absent fields are left unchanged.
type RotationRequest struct {
	Enabled       Bool     `json:"enabled,omitzero"`
	MaxOperations Int      `json:"max_operations,omitzero"` // at least 1000
	Interval      Duration `json:"interval,omitzero"`       // 0, or at least 24h
}
