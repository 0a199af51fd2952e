package barrier

import "errors"

var (
	// ErrOpen means that a ciphertext was altered, truncated, or sealed under another name or for
	// another cluster. The barrier cannot tell these cases apart, so the error gives an attacker no
	// hint.
	ErrOpen = errors.New("barrier: can't decrypt the data: it was altered, moved, or written by another cluster")

	// ErrUnknownKeyVersion means that the data uses a key version this barrier does not have.
	ErrUnknownKeyVersion = errors.New("barrier: unknown key version: the data was encrypted after a later rotation or by another cluster")

	// ErrWiped means that the keys were wiped because the node is sealed.
	ErrWiped = errors.New("barrier: the keys aren't in memory: unseal the node first")

	// ErrFormat means that this release does not recognize the data's layout.
	ErrFormat = errors.New("barrier: unknown format: the data is truncated, not encrypted, or written by a newer release")

	// ErrMAC means that a MAC does not match the message and purpose.
	ErrMAC = errors.New("barrier: authentication code does not match: the message or its code was altered")

	// ErrUnnamed means that Name.Kind or a subkey's purpose is empty.
	ErrUnnamed = errors.New("barrier: internal error: the data's kind or the subkey's purpose is missing")

	// ErrClusterID means that New was called without a cluster id.
	ErrClusterID = errors.New("barrier: the cluster ID is missing")

	// ErrKeyLength means that a wrapping key is not 32 bytes, or is all zero.
	ErrKeyLength = errors.New("barrier: a wrapping key must be 32 bytes and not all zero")

	// ErrKeyStore means that a key store is empty, full or not canonically encoded.
	ErrKeyStore = errors.New("barrier: invalid key store: it is empty, damaged or written by a newer release")

	// ErrExtension means that a new key store does not extend the current one: it drops, changes or
	// skips a key version.
	ErrExtension = errors.New("barrier: the new key store doesn't match the current one: a key version is missing, changed, or skipped")

	// ErrStreamClosed is returned by a write to a closed stream.
	ErrStreamClosed = errors.New("barrier: can't write to an encrypted stream after it is closed")
)
