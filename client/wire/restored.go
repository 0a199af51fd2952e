package wire

// RestoredKeys is the response data for GET sys/storage/raft/restored. After a backup is restored into an empty data
// directory, its keys are suspended until an operator enables them.
type RestoredKeys struct {
	Keys []RestoredKey `json:"keys"` // The keys that haven't been enabled yet.
}

// RestoredKey is a key that a disaster recovery has suspended. It is also the request and the response of POST
// sys/storage/raft/restored/enable. A request may set only `mount` and `name`.
type RestoredKey struct {
	Mount  string `json:"mount,omitzero" default:"transit"` // The path of the key's mount, without a trailing slash.
	Name   string `json:"name" api:"required"`              // The name of the key.
	Issuer string `json:"issuer,omitzero"`                  // The issuer that owns the key. It is absent for a transit key.
	// The number of versions that are suspended, or that the request has enabled.
	Versions int `json:"versions,omitzero"`
}
