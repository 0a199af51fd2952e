package wire

// RestoredKeys is the response data for GET sys/storage/raft/restored: the keys waiting to be
// enabled after a restore into an empty directory.
type RestoredKeys struct {
	Keys []RestoredKey `json:"keys"`
}

// RestoredKey is an entry in [RestoredKeys]. POST sys/storage/raft/restored/enable also uses it:
// the request sets only Mount and Name, and the response gives the number of enabled versions in
// Versions.
type RestoredKey struct {
	Mount    string `json:"mount,omitzero"` // without a slash; transit if absent
	Name     string `json:"name"`
	Issuer   string `json:"issuer,omitzero"` // absent for a transit key
	Versions int    `json:"versions,omitzero"`
}
