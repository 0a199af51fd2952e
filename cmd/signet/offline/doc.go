// Package offline implements the commands that inspect local input without a server: jwt decode,
// operator snapshot inspect and audit verify.
//
// It opens no connection, reads no credentials or configuration, and holds no key, so it never
// reports a token as valid.
//
// It uses the server's own parsers. Input is therefore well-formed here exactly when the server
// can read it.
//
// Start reading at DecodeJWT in jwt.go.
package offline
