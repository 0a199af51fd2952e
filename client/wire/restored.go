package wire

// RestoredKeys is the response data for GET sys/storage/raft/restored: the keys waiting to be
// enabled after a restore into an empty directory.
type RestoredKeys struct {
	Keys []RestoredKey `json:"keys"`
}

// RestoredKey is an entry in [RestoredKeys]. It is also the request (Mount and Name only) and the
// response data of POST sys/storage/raft/restored/enable, where Versions is the number enabled.
type RestoredKey struct {
	Mount    string `json:"mount,omitzero"` // without a slash; transit if absent
	Name     string `json:"name"`
	Issuer   string `json:"issuer,omitzero"` // absent for a transit key
	Versions int    `json:"versions,omitzero"`
}
