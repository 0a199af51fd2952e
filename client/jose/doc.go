// Package jose implements the token formats: compact JWS and JWE, claims sets, JWK and JWK set. It
// parses untrusted input strictly and produces deterministic output.
//
// It never holds a private or symmetric key: no type has a field for one, and ParseJWK rejects
// private members. It never fetches URLs from headers, reads a clock or uses randomness. It knows
// nothing of issuers, profiles, state or policies; the caller supplies the key, its algorithm and
// the time.
//
// Accepted input is unambiguous. A token that two parsers could interpret differently is rejected
// before any key is used, and the key, never the token, determines the signature algorithm.
//
// The server and package verify share it.
//
// Start reading at Parse in compact.go, then Header in header.go and Alg.Check in alg.go. For keys
// see ParseJWK, for encryption ParseEncrypted, and for claims ParseClaims and Claims.Check.
package jose
