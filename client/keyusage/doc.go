// Package keyusage decides from counts of audit records whether a key is in use. The server applies it to its key
// inventory. The CLI applies it only to report on a server that is older than 0.7.0. Other programs should call
// client.Sys.KeyInventory.
//
// It doesn't read logs or send requests.
//
// It calls a key unused only if no record of that key can be missing. Otherwise, the key's usage is unknown.
//
// Start reading at [Counts.Apply].
package keyusage
