// Command releasedata generates data directories with a released binary. Tests use them to check
// that every later version can open that release's data.
//
//	go run ./test/releasedata [--out DIR] [--suffix TEXT] BINARY
//
// The output goes to a subdirectory of DIR (default test/testdata/releases) named after the
// binary's version. The tests in test/e2e/upgrade pick up new subdirectories without code changes.
//
// releasedata drives the binary only through its API. Each data directory comes with a manifest.
// The manifest holds the unseal shares and tokens. It also records requests made just before the
// released server exited, and their responses.
//
// Each data directory is archived exactly as the release wrote it, except that free pages of the
// raft log are zeroed. Zeroing makes the archive ten times smaller.
//
// From feature level 12, it needs SoftHSM, and signet-seal-pkcs11 in the same directory as BINARY. The token isn't
// archived, so the manifest has the responses of a node without the device.
//
// From feature level 13, BINARY must be for amd64, because one step runs a copy whose clock is slow.
//
// Lost keys and a reset of the time are missing, because only an offline rebuild stores them. kms/state/testdata/lost
// has lost keys.
//
// Start with main.go, then scenario.go.
package main
