// Package transitcmd implements the commands for transit keys: key, sign, verify, encrypt,
// decrypt, rewrap and hmac. It reaches the server only through the SDK.
//
// Start reading at transit.go, then key.go.
package transitcmd
