package wire

// KeyImport is an external private key, encrypted for import. The ciphertext has two parts. The
// first is a fresh AES-256 key, encrypted to the [WrappingKey] with RSA-OAEP. The second is the
// private key, wrapped under that AES key with AES-KWP (RFC 5649). The private key is PKCS #8 DER,
// or raw bytes for symmetric types.
type KeyImport struct {
	// The wrapped key. It is a new AES-256 key, encrypted to the mount's wrapping key with RSA-OAEP, followed by your
	// key, wrapped under that AES key with AES-KWP (RFC 5649). Your key must be PKCS #8 DER, or raw bytes for a
	// symmetric type.
	Ciphertext Bytes `json:"ciphertext,omitzero"`
	// The hash function that you used for RSA-OAEP.
	HashFunction String `json:"hash_function,omitzero" default:"SHA256" enum:"SHA1 SHA224 SHA256 SHA384 SHA512"`
}

// WrappingKey is the response data for GET :mount/wrapping_key.
type WrappingKey struct {
	PublicKey string `json:"public_key"` // The 4096-bit RSA public key for wrapping keys that you import, in PEM. It never changes.
}

// KeyImportRequest is the body of POST :mount/keys/:name/import. It needs `ciphertext`, `public_key`, or `device`, and
// the name must be unused. The response data is [KeyData].
type KeyImportRequest struct {
	KeyImport
	// The type of the key. The type `ml-dsa` also needs `parameter_set`.
	Type         string `json:"type,omitzero" default:"aes256-gcm96" enum:"ecdsa-p256 ecdsa-p384 ecdsa-p521 ed25519 rsa-2048 rsa-3072 rsa-4096 aes256-gcm96 aes128-gcm96 chacha20-poly1305 xchacha20-poly1305 hmac ml-dsa-44 ml-dsa-65 ml-dsa-87 ml-dsa" api:"fixed"`
	ParameterSet String `json:"parameter_set,omitzero" enum:"44 65 87" api:"fixed"` // The parameter set for the type `ml-dsa`.
	// Allow Signet to rotate the key. After a rotation, you can't import more versions.
	AllowRotation Bool `json:"allow_rotation,omitzero" api:"fixed"`
	// Derive a separate key for each request's context. Only AES, ChaCha20, and Ed25519 keys can be derived.
	Derived Bool `json:"derived,omitzero" api:"fixed"`
	// Encrypt equal plaintexts in the same context to equal ciphertexts. It requires `derived`.
	ConvergentEncryption Bool  `json:"convergent_encryption,omitzero" api:"fixed"`
	Context              Bytes `json:"context,omitzero" api:"compat"`    // Ignored, because a key doesn't store a context.
	Exportable           Bool  `json:"exportable,omitzero" api:"compat"` // Must be false, because private keys never leave the server.
	// Must be false, because private keys never leave the server.
	AllowPlaintextBackup Bool `json:"allow_plaintext_backup,omitzero" api:"compat"`
	// The time between automatic rotations. It must be at least an hour, and requires `allow_rotation`.
	AutoRotatePeriod Duration `json:"auto_rotate_period,omitzero"`
	// A public key in PEM. Without `ciphertext`, the version has no private key.
	PublicKey String `json:"public_key,omitzero"`
	// The `kid` of the JWTs that the key already signs, of up to 256 bytes of printable text. Reads return it as the
	// version's `jwt_kid`. Symmetric and derived keys can't have one.
	//
	// A server before 0.7.0 ignores this field with a warning.
	JWTKID String `json:"jwt_kid,omitzero"`

	// The name of the device, such as an HSM, that contains the key. Use it with `device_key`, instead of `ciphertext`.
	// It requires the `sudo` capability on `sys/devices/NAME`.
	Device String `json:"device,omitzero"`
	// The label of the key in the device. Each device key can be adopted only once.
	DeviceKey String `json:"device_key,omitzero"`
	// Check that the device key can be adopted, without adopting it. It requires `device`.
	DryRun Bool `json:"dry_run,omitzero"`
}

// KeyImportVersionRequest is the body of POST :mount/keys/:name/import_version. It needs `ciphertext`, `public_key`,
// or `device`. The response data is [KeyData].
type KeyImportVersionRequest struct {
	KeyImport
	// An existing version that has only a public key, if `ciphertext` contains its private key.
	Version   Int    `json:"version,omitzero"`
	PublicKey String `json:"public_key,omitzero"` // A public key in PEM. Without `ciphertext`, the version has no private key.
	// The `kid` of the JWTs that the key already signs, of up to 256 bytes of printable text. It must differ from the
	// `kid` and `jwt_kid` of the key's other versions. Symmetric and derived keys can't have one.
	//
	// A server before 0.7.0 ignores this field with a warning.
	JWTKID String `json:"jwt_kid,omitzero"`

	// The name of the device, such as an HSM, that contains the key. Use it with `device_key`, instead of `ciphertext`.
	// It requires the `sudo` capability on `sys/devices/NAME`.
	Device String `json:"device,omitzero"`
	// The label of the key in the device. Each device key can be adopted only once.
	DeviceKey String `json:"device_key,omitzero"`
	// Check that the device key can be adopted, without adopting it. It requires `device`.
	DryRun Bool `json:"dry_run,omitzero"`
}
