// Package tlogjudges has other people's programs judge the audit log of a real node: the client and the
// fsck of github.com/transparency-dev/tessera, and the witness and the proofs of filippo.io/torchwood.
//
// It is a nested module, so that Signet depends neither on Tessera nor on litewitness's SQLite. It
// contains only tests, and from Signet imports only test/harness/daemon and poll.
//
// Start reading at the function startNode in node_test.go.
package tlogjudges
