package wire

// SharedKey is a private key or HMAC secret that was imported both as a transit key and into an issuer. Anyone who can
// sign with the transit key can create tokens that the issuer's profiles don't allow.
type SharedKey struct {
	Keys    []KeyCopy `json:"keys"`    // The versions of transit keys that contain it.
	Issuers []KeyCopy `json:"issuers"` // The versions of issuers' keys that contain it.
}

// KeyCopy is a key version that contains a shared key.
type KeyCopy struct {
	// The name of the key or issuer. A key's name starts with its mount's path, unless that is `transit/`.
	Name    string `json:"name"`
	Version int    `json:"version"` // The number of the version.
}
