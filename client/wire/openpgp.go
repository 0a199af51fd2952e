package wire

// OpenPGPRequest is the body of POST :mount/keys/:name/openpgp. The response data is [OpenPGPData].
type OpenPGPRequest struct {
	// An OpenPGP certificate (public key) in ASCII armor or base64, of at most 24 KiB when decoded. Signet stores it
	// with each key version that is one of the certificate's signing keys.
	Certificate String `json:"certificate,omitzero" api:"required"`
	// A signature that revokes the primary key, in ASCII armor or base64. Signet keeps it private until you revoke
	// the certificate or mark the version as compromised. If you omit it, Signet keeps the one that it has.
	Revocation String `json:"revocation,omitzero"`
}

// OpenPGPRevokeRequest is the body of POST :mount/keys/:name/openpgp/revoke. The response data is [OpenPGPData].
type OpenPGPRevokeRequest struct {
	Version Int `json:"version,omitzero" api:"required"` // The key version whose certificate to revoke.
}

// OpenPGPData lists the OpenPGP certificates of a key.
type OpenPGPData struct {
	Name string `json:"name"` // The name of the key.
	// The version to use for OpenPGP signatures, or 0 if there is none. It is the oldest version that is still in use
	// and has an unrevoked certificate, so a rotation doesn't change it.
	SigningVersion int                  `json:"signing_version"`
	Certificates   []OpenPGPCertificate `json:"certificates"` // The certificates, starting with the oldest version's.
}

// OpenPGPCertificate is the OpenPGP certificate of one key version.
type OpenPGPCertificate struct {
	Version     int    `json:"version"`     // The key version.
	State       string `json:"state"`       // The state of the key version.
	Fingerprint string `json:"fingerprint"` // The fingerprint of the certificate's primary key, in uppercase hex.
	// The version's public key as DER-encoded SubjectPublicKeyInfo, in base64. It is the primary key or a subkey.
	PublicKey   string `json:"public_key"`
	Revoked     bool   `json:"revoked"`     // Whether the version's OpenPGP key is revoked, or the version is compromised.
	Certificate string `json:"certificate"` // The certificate in ASCII armor.
}
