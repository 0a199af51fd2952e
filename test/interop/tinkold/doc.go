// Command tinkold wraps the old Tink library, github.com/google/tink/go. Tests use it to check that
// Signet can read that library's keysets, and the other way round.
//
//	tinkold make    # print fresh keysets, each with a sample made by the old library, as JSON
//	tinkold check   # read such JSON from stdin, and fail unless the old library accepts each sample
//
// It is a nested module because the old and new libraries register the same protobuf files, so a
// program that links both panics. It exchanges JSON with Signet's tests and imports nothing from
// Signet.
//
// Unlike anything else in this repository, it prints private keys. They are throwaway test keys;
// never give it a real one.
//
// Depending on the key type, a sample's "output" field is a signature, ciphertext or MAC of its
// "input" field. A ciphertext also authenticates "associated_data".
//
//	type                made  checked
//	ecdsa-p256          yes   yes      SHA-256, DER
//	ecdsa-p384          yes   yes      SHA-384, DER
//	ecdsa-p521          yes   yes      SHA-512, DER
//	ed25519             yes   yes
//	rsa-2048/3072/4096  no    no       the old library has only PKCS #1 v1.5; Signet keeps RSA keys as PSS keysets
//	aes128-gcm96        yes   yes
//	aes256-gcm96        yes   yes
//	chacha20-poly1305   yes   yes
//	xchacha20-poly1305  yes   yes
//	hmac                yes   yes      32 bytes, SHA-256, whole tag
//
// All keysets use the output prefix type RAW (no prefix), as Signet's own keysets do.
//
// Start reading at types in types.go.
package main
