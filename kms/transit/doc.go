// Package transit implements Vault's transit engine. It manages named, versioned keys and uses them
// to sign, verify, encrypt, decrypt and compute HMACs. Package jwt manages issuer keys with the
// helpers exported here.
//
// It never sees a stored key in plaintext: package keyring does the cryptography. Transit endpoints
// cannot export a private key, or use or change a key that belongs to an issuer.
//
// Every use of a key passes a policy check and is audited. Encryptions with 96-bit nonces are
// reserved through raft first, so a key version never exceeds its safe limit.
//
// Start reading at [Service.Sign], then batch.go, which runs all cryptographic operations. Key
// management is in the keys*.go files. DESIGN.md explains the trade-offs.
package transit
