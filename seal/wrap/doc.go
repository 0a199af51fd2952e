// Package wrap implements seal.Wrapper for auto-unseal. [Transit] uses the transit engine of an
// external Signet, Vault or OpenBao. [Exec] runs a command.
//
// The package does not validate unwrapped keys; package seal checks them against the seal record.
// Package wrap never retains or stores a root key and never logs. The external KMS's token is sent
// only in request headers to that KMS.
//
// Invariant: errors never contain any part of a root key or token. They also omit provider output
// that could contain either, with one exception: Failure.Detail returns a command's stderr,
// stripped of anything that resembles key material.
//
// Start reading at Transit.Wrap, then Transit.KeepToken, Exec.run and sanitizeStderr.
package wrap
