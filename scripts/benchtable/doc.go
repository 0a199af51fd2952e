// Command benchtable measures a signet binary and prints the benchmark tables. scripts/bench builds
// and runs it.
//
//	benchtable -signet FILE -floor FILE [-op NAMES] [-part NAMES] [-pairs N] [-seconds N] [-json FILE] [-markdown]
//
// It starts its own nodes with api/apitest/daemon and loads them over HTTP with cmd/signet/loadgen.
// CPU figures are the server's user and system time per request, or per item of a batch. The
// "floor" is scripts/benchfloor, a bare handler that does the same cryptography.
//
// Every figure is backed by a check. The first response on each connection is fully verified
// (signature, plaintext or HMAC), later ones are checked for shape, and any failure fails the run.
// The two sides of a comparison are measured alternately, so that background load affects both.
// Figures are medians, shown with minimum and maximum.
//
// Start with main.go, then operation.go (the requests), load.go (the measurement) and aim.go (the
// goals). Each part has its own file.
package main
