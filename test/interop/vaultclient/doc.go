// Package vaultclient tests the server with the unmodified client libraries
// github.com/hashicorp/vault/api and github.com/openbao/openbao/api/v2, so that requests and
// response parsing are exactly those of real Vault clients.
//
// It is a nested module, so that Signet depends on neither library. It contains only tests, and
// from Signet imports only test/harness/daemon.
//
// A build tag selects the library; see library_*_test.go:
//
//	go test -race ./...                 # Vault's
//	go test -race -tags openbao ./...   # OpenBao's
//
// Tests assert only on the values that the library returns, never on the wire format.
//
// Start reading at the function dev in daemon_test.go.
package vaultclient
