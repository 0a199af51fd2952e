// Package wrap implements seal.Wrapper for auto-unseal. [Transit] uses the transit engine of an
// external Signet, Vault or OpenBao. [Exec] runs a command. [StartChild] applies the same checks and
// filters to the long-lived program of a signing device.
//
// It never retains or stores a root key and never logs. The external KMS's token is sent only in
// request headers to that KMS. Validating an unwrapped key is left to package seal.
//
// Invariant: errors never contain any part of a root key or token. They therefore omit provider
// output that could hold such secrets. A command's stderr is available from Failure.Detail,
// stripped of anything that resembles key material.
//
// Start reading at Transit.Wrap, then Transit.KeepToken, Exec.run and sanitizeStderr.
package wrap
