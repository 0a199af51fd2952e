package keyring

import (
	"errors"
	"fmt"
)

// Errors caused by a bad request. Clients see their messages. They may be wrapped to add the
// invalid value.
var (
	// ErrKeyType means that this build does not know the key type.
	ErrKeyType = errors.New("unknown key type")
	// ErrUnsupported means that the key type does not support the operation.
	ErrUnsupported = errors.New("does not support")
	// ErrHash means that this build does not know the hash algorithm.
	ErrHash = errors.New("invalid hash algorithm")
	// ErrSHA1 rejects SHA-1 for new signatures (SP 800-131A revision 2, section 3) and, for
	// consistency, for new HMACs.
	ErrSHA1 = errors.New("hash_algorithm=sha1 cannot be used for new signatures or hmacs; use sha2-256 or stronger")
	// ErrHashNone means that HashNone was requested without the options it requires.
	ErrHashNone = errors.New("hash_algorithm=none requires both prehashed=true and signature_algorithm=pkcs1v15")
	// ErrPrehashedEd25519 rejects Ed25519ph with any hash but SHA-512 (RFC 8032, section 5.1).
	ErrPrehashedEd25519 = errors.New("prehashed=true with an ed25519 key requires hash_algorithm=sha2-512")
	// ErrSalt means that the salt length is malformed or too large for the key and hash.
	ErrSalt = errors.New("invalid salt_length")
	// ErrDigestLength means that a prehashed input is not as long as the hash's output.
	ErrDigestLength = errors.New("prehashed input has the wrong length")
	// ErrMessageLength means that a message is too long for an Ed25519 key in a device.
	ErrMessageLength = errors.New("the message to sign is too long")
	// ErrCiphertext means that the ciphertext, the key version or the associated data is wrong.
	// These cases are indistinguishable.
	ErrCiphertext = errors.New("invalid ciphertext: unable to decrypt: check that it is unmodified, " +
		"and that the key, mount, key version, and associated data are the ones that encrypted it")
)

// JOSE errors.
var (
	// ErrAlg means that the algorithm is unknown or does not match the key type.
	ErrAlg = errors.New("this alg does not match the key type")
	// ErrShortKey means that an HMAC key is shorter than the hash output, which JWS forbids (RFC
	// 7518, section 3.2).
	ErrShortKey = errors.New("the hmac key is shorter than the hash of this alg: use an hmac key of 64 bytes, which works with every alg")
	// ErrJWE is returned for every JWE decryption failure. More detail would give attackers an
	// oracle (RFC 7516, section 11.5).
	ErrJWE = errors.New("the encrypted token does not decrypt with this key")
	// ErrRecipient means that a JWE cannot be made for this key.
	ErrRecipient = errors.New("cannot encrypt to this key with these algorithms")
)

// Errors about key material.
var (
	// ErrNoHMACKey means that the key version has no HMAC key, because an older build created it.
	ErrNoHMACKey = errors.New("this key version has no HMAC key because an older release created it; " +
		"rotate the key and use the new version")
	// ErrPublicOnly means that an operation needs the private key or the HMAC key of a version that
	// has neither. It wraps ErrUnsupported.
	ErrPublicOnly = fmt.Errorf("a key version that has only a public key %w this operation; import its private key with import_version", ErrUnsupported)
	// ErrDeviceKey means that a version in a device was asked to do something other than sign or verify. It wraps
	// ErrUnsupported.
	ErrDeviceKey = fmt.Errorf("a key version in a device %w this operation, because it can only sign and verify; "+
		"use a software key", ErrUnsupported)
	// ErrUnwrap is returned for every failure to unwrap an imported key. Distinguishing the causes
	// would create a decryption oracle (Bleichenbacher 1998, Manger 2001).
	ErrUnwrap = errors.New("can't unwrap the ciphertext; check that it is unmodified, " +
		"that you used this mount's wrapping key, and that it consists of an AES-256 key encrypted with RSA-OAEP " +
		"(hash_function for both the digest and MGF1), followed by your key wrapped with AES-KWP")
	// ErrImport means that an imported key was decrypted but is not acceptable. It comes with a
	// reason, which reveals at most the key's type and size.
	ErrImport = errors.New("can't import the key")
	// ErrKeySize means that an HMAC key's size is outside MinKeySize to MaxKeySize, or that a size
	// was given for another type.
	ErrKeySize = fmt.Errorf("invalid key_size: it must be %d to %d bytes for an hmac key; omit it for other types, "+
		"whose name includes the size, as in rsa-3072", MinKeySize, MaxKeySize)
)

// Errors that are not the client's fault.
var (
	// ErrSealed means that the keyring has no barrier to decrypt keys with.
	ErrSealed = errors.New("keyring is sealed: unseal the node first")
	// ErrClosed means that a [Use], the handle for operations on a key, was called after Close.
	ErrClosed = errors.New("internal error: a key was used after its operation had finished")
	// ErrVersion means that the mount, key name or version number given for a key version is
	// invalid.
	ErrVersion = errors.New("invalid key version: it needs a mount ID without slashes, a key name, " +
		"and a version number of at least 1")
	// ErrDamaged means that a version's sealed key, public key and type do not match, or that one
	// of the keys is malformed.
	ErrDamaged = errors.New("key version is damaged: its sealed key, public key and type do not match")
)
