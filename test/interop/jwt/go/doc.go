// Command interop verifies Signet's tokens with third-party libraries and tabulates the results.
// scripts/interop runs it:
//
//	interop with-node BINARY COMMAND…        # run COMMAND against a new development node
//	interop issue >samples.json              # tokens of every algorithm, from SIGNET_ADDR with SIGNET_TOKEN
//	interop verify <samples.json >verdicts   # the libraries in Go, and Signet itself
//	interop table VERDICTS… >INTEROP.md      # one table of all verdicts; fails if any is wrong
//
// The sibling directories implement verify in other languages. The types sample and verdict in
// wire.go define their input and output.
//
// It is a nested module, so that Signet does not depend on these libraries. From Signet it imports
// only test/harness/daemon, and it talks to the server over HTTP.
//
// A library passes for an algorithm only if it also rejects tampered, expired and wrong-audience
// tokens, each for the right reason.
//
// Start reading at wire.go, then libraries in verify.go.
package main
