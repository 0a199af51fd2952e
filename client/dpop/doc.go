// Package dpop makes and checks the proofs by which a client shows that it holds the key of a token
// (RFC 9449).
//
// A client needs a [Prover], and usually only its [Prover.Transport]. A service checks proofs with package
// verify, which shares the rest of this package with the server.
//
// A proof counts only after three steps: [Parse] checks its signature and its request, [Proof.CheckTime]
// that it is fresh, and [Memory.Use] that it is new. Take the last step only for a valid token, so that
// others cannot fill the memory. These steps read no clock and know no tokens: the caller supplies the
// time, and compares the proof's Thumbprint with the token's cnf.jkt.
//
// Start reading at Parse in proof.go.
package dpop
