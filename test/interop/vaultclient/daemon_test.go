package vaultclient

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/daemon"
)

const devToken = "dev-root-of-the-client-tests"

// dev runs a development node and returns a client with its root token.
func dev(t *testing.T) *client {
	t.Helper()
	return newClientOf(t, daemon.StartForTest(t, daemon.DevArgs(devToken)...).URL, devToken)
}

// newClientOf returns a client for the given address and token.
func newClientOf(t *testing.T, address, token string) *client {
	t.Helper()
	c, err := newClient(address, token)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// withToken returns a client for the same server with a different token.
func withToken(t *testing.T, c *client, token string) *client {
	t.Helper()
	return newClientOf(t, c.Address(), token)
}

// must returns a function that unwraps a result and fails the test on error.
func must[T any](t *testing.T) func(v T, err error) T {
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// wantNil expects no error.
func wantNil(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantStatus expects the library's response error with the given status and message.
func wantStatus(t *testing.T, err error, status int, text string) {
	t.Helper()
	var re *responseError
	if !errors.As(err, &re) || re.StatusCode != status || !strings.Contains(strings.Join(re.Errors, " "), text) {
		t.Errorf("want status %d with %q, got %v", status, text, err)
	}
}

// denied expects the error for an invalid token or a missing permission.
func denied(t *testing.T, err error) {
	t.Helper()
	wantStatus(t, err, http.StatusForbidden, "permission denied")
}

func wantSameSet(t *testing.T, label string, got, want []string) {
	t.Helper()
	got, want = slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))
	if !slices.Equal(got, want) {
		t.Errorf("%s are %q, want %q", label, got, want)
	}
}

// uninitialized starts a node from a configuration file and returns a client without a token.
func uninitialized(t *testing.T) *client {
	t.Helper()
	config, err := daemon.Config{}.Write(t.TempDir())
	wantNil(t, err)
	return newClientOf(t, daemon.StartForTest(t, "server", "--config", config).URL, "")
}

// watcherTimeout bounds the wait for watcher events, which normally take seconds.
const watcherTimeout = time.Minute
