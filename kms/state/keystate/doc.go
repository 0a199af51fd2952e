// Package keystate holds the keys of the replicated state: their versions, tombstones, commands and
// restore rules. It never sees a plaintext private key, and never uses a version number twice.
//
// Start with key.go and version.go, then command_key.go.
package keystate
