// Package transit implements Vault's transit engine. It manages named, versioned keys and uses them
// to sign, verify, encrypt, decrypt and compute HMACs. Package jwt manages issuer keys with the
// helpers exported here.
//
// This package never sees a stored key in plaintext: package keyring does the cryptography. Transit
// endpoints cannot export a private key. They also cannot use or change a JWT issuer's key.
//
// Every use of a key passes a policy check and is audited. A key version with 96-bit nonces is safe
// for only a limited number of encryptions. Nodes reserve encryptions through raft before
// performing them, so the cluster never exceeds that limit. Convergent keys are the exception.
//
// Start reading at [Service.Sign], then operation.go, which runs all cryptographic operations. Key
// management is in the keys*.go files, and adopt.go brings in keys from a device.
// DESIGN.md explains the trade-offs.
package transit
