// Package keycache keeps a copy of an issuer's public keys up to date. The server uses it for other
// issuers (kms/internal/keysource), client/verify for Signet's own, and client.KeySet for a transit key. Each
// supplies its fetch and its limits. The package imports only the standard library, and is not part of the SDK's
// interface.
//
// Reading the keys never waits. At most one fetch runs at a time, in its own goroutine, and all callers who
// need newer keys share it. A token that no key verifies can start a fetch early, but only at a limited rate.
// While fetches fail, the last good keys remain usable for 24 hours.
package keycache
