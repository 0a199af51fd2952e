// Package wrap implements seal.Wrapper for auto-unseal. Transit uses the transit engine of an
// external Signet, Vault or OpenBao. Exec runs a command.
//
// The package does not validate unwrapped keys; package seal checks them against the seal record.
// It never retains or stores a root key and never logs. The external KMS's token is sent only in
// request headers to that KMS.
//
// Invariant: errors never contain part of a root key or token, or provider output that might. The
// one exception is a command's stderr, which is available only through Failure.Detail, after
// anything resembling key material is removed.
//
// Start reading at Transit.Wrap, then Transit.KeepToken, Exec.run and sanitizeStderr.
package wrap
