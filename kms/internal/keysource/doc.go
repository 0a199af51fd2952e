// Package keysource holds the public keys of another issuer, and verifies that issuer's signatures. The
// keys are pasted, or fetched from JWKS URLs or by OpenID discovery.
//
// It knows no claims, roles or mounts, and stores nothing: each node fetches for itself. It never takes
// a key or a URL from a token, and accepts neither "none" nor an HMAC.
//
// A token that a known key verifies never waits for the network. Keys are fetched hourly, and at most once
// in 30 s for the other tokens; all who wait share that fetch. While fetches fail, the last good
// keys serve for 24 hours.
//
// Start reading at [Source.Verify]. A [Pool] keeps a node's sources in step with the replicated settings.
package keysource
