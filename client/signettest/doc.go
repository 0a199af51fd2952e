// Package signettest starts a real Signet development node for your tests, so that you don't need a mock.
//
//	func TestIssueToken(t *testing.T) {
//		node := signettest.Start(t)
//		transit := node.Client.Transit("")
//		_, err := transit.CreateKey(t.Context(), "tokens", wire.KeyCreateRequest{Type: wire.KeyECDSAP256})
//		...
//	}
//
// Each node is a separate process with its own loopback port and temporary data, so tests can run in parallel. The
// package runs the program signet from your PATH, or the one that the environment variable SIGNET_TEST_BINARY names.
// The server needs Linux or macOS.
package signettest
