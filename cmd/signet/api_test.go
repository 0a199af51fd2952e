package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
)

// runAPI runs signet api against a handler, and returns its stderr.
func runAPI(t *testing.T, handler http.Handler, method string) string {
	t.Helper()
	server := httptest.NewServer(handler)
	defer server.Close()
	t.Setenv("SIGNET_ADDR", server.URL)
	t.Setenv("SIGNET_TOKEN", "root")

	var stderr strings.Builder
	run([]string{"api", method, "sys/step-down"}, os.Stdin, io.Discard, &stderr)
	return stderr.String()
}

func TestAPIDoesNotFollowRedirects(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("the request reached another server")
	}))
	defer other.Close()

	stderr := runAPI(t, http.RedirectHandler(other.URL, http.StatusTemporaryRedirect), "GET")
	if !strings.Contains(stderr, "redirect") {
		t.Errorf("the error doesn't mention the redirect: %s", stderr)
	}
}

func TestAPIDoesNotRetryAWriteWithAnUnknownOutcome(t *testing.T) {
	var requests atomic.Int64
	stderr := runAPI(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.WriteHeader(http.StatusGatewayTimeout)
	}), "POST")

	if n := requests.Load(); n != 1 {
		t.Errorf("the server got %d requests, want 1", n)
	}
	if !strings.Contains(stderr, "may or may not") {
		t.Errorf("the error doesn't say that the outcome is unknown: %s", stderr)
	}
}
