// Package pass implements a single-use permission to use a key.
//
// It makes no authorization decisions. Those belong to kms/internal/gate, the only package allowed
// to call Mint.
//
// Invariant: a Pass is redeemed at most once, and only for the action and key that policy approved.
// Every keyring operation on a stored key requires one.
//
// Start reading at Pass.Redeem.
package pass
