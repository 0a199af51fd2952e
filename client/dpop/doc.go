// Package dpop checks the proofs by which a client shows that it holds the key of a token (RFC 9449).
//
// It reads no clock and knows no tokens: the caller supplies the time, and compares the proof's
// Thumbprint with the token's cnf.jkt.
//
// A proof counts only after three steps: [Parse] checks its signature and its request, [Proof.CheckTime]
// that it is fresh, and [Memory.Use] that it is new. Take the last step only for a valid token, so that
// others cannot fill the memory.
//
// The server and package verify share it. Start reading at Parse in proof.go.
package dpop
