// Command releasedata generates data directories with a released binary. Tests use them to check
// that every later version can open that release's data.
//
//	go run ./scripts/releasedata [--out DIR] [--suffix TEXT] BINARY
//
// The output goes to a subdirectory of DIR (default api/apitest/testdata/releases) named after the
// binary's version. The tests in api/apitest pick up new subdirectories without code changes.
//
// It drives the binary only through its API. Each data directory comes with a manifest that holds
// the fixture's shares and tokens, and requests with the responses that the release gave just
// before it exited.
//
// The archive holds exactly the bytes that the release wrote, except that free pages of the raft
// log are zeroed. That makes it ten times smaller.
//
// Start with main.go, then scenario.go.
package main
