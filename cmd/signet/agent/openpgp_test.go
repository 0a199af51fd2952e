package agent

import (
	"strings"
	"testing"
)

// The agent has no client here, so the test would panic if a request reached the cluster.
func TestOpenPGPIsLimitedToTheAgentsKeys(t *testing.T) {
	t.Parallel()
	a := &Agent{
		source: Source{Addresses: []string{"http://127.0.0.1:1"}, Mount: "transit/"},
		keys:   []*key{{Ref: Ref{Name: "release", Version: 2}}},
	}

	for request, want := range map[string]string{
		`{"source":{"mount":"transit"},"key":"other"}`:                "--key other",
		`{"source":{"mount":"transit"},"key":"release","version":1}`:  "--key release:1",
		`{"source":{"mount":"transit"},"key":"release","version":-1}`: "--key release:-1",
		`{"source":{"mount":"team"},"key":"release"}`:                 "mount transit",
		`{"source":{"addresses":["http://127.0.0.1:2"]}}`:             "SIGNET_ADDR",
		`{"unknown":1}`: "malformed",
		`{"key":"` + strings.Repeat("a", smallRequest) + `"}`: "malformed",
	} {
		if got := string(a.handleOpenPGP(t.Context(), []byte(request))); !strings.Contains(got, want) {
			t.Errorf("%.80s: got %.200s, want an error with %q", request, got, want)
		}
	}
}
