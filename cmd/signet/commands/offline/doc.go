// Package offline implements the commands that inspect local input without a server: jwt decode,
// operator snapshot inspect and audit verify of a directory.
//
// It opens no connection, reads no credentials or configuration, and holds no key, so it never
// reports a token as valid. An audit log's hash tree is checked only against a trust file.
//
// It uses the server's own parsers. Input is therefore well-formed here exactly when the server
// can read it.
//
// Start reading at DecodeJWT in jwt.go.
package offline
