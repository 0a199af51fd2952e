package rest

import (
	"context"
	"io"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/raftstore"
)

// TestMain sets these to api.Areas and to the result of api.Description.
var (
	TestAreas       func(*kms.Service) []Area
	TestDescription []Area
)

const rootToken = "root"

// newServer returns a Server backed by a real, unsealed service in a temporary directory.
func newServer(t testing.TB) *Server {
	t.Helper()
	return newServerIn(t, t.TempDir())
}

func newUninitializedServer(t testing.TB, dir string) *Server {
	t.Helper()
	service, err := kms.Open(kms.Config{
		Store:  raftstore.Options{Dir: filepath.Join(dir, "raft"), Dev: true},
		Audit:  audit.Options{Dir: filepath.Join(dir, "audit"), Durability: audit.DurabilityOS},
		Logger: hclog.NewNullLogger(), Version: "0.0.0-test", Dev: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = service.Close() })
	return NewServer(Config{Service: service, Logger: hclog.NewNullLogger()}, TestAreas(service))
}

func newServerIn(t testing.TB, dir string) *Server {
	t.Helper()
	s := newUninitializedServer(t, dir)
	made, err := s.KMS.Sealing.Init(context.Background(), kms.Origin{}, sealing.InitRequest{Shares: 1, Threshold: 1, RootToken: rootToken})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.KMS.Sealing.Unseal(context.Background(), kms.Origin{}, made.Shares[0].Hex()); err != nil {
		t.Fatal(err)
	}
	return s
}

func do(s *Server, method, target, token, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, target, strings.NewReader(body))
	r.RemoteAddr, r.Host = loopback, "127.0.0.1:8200"
	if token != "" {
		r.Header.Set(wire.HeaderToken, token)
	}
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return w
}

// routeTable returns the routes whose paths begin with one of the prefixes. Their handlers can't be called.
func routeTable(prefixes ...string) (routes []*Route) {
	for _, area := range TestDescription {
		for _, r := range area.Routes {
			if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(r.FullPath(), prefix) }) {
				routes = append(routes, r)
			}
		}
	}
	return routes
}

// concrete returns a path for pattern, with sample values for its variables.
func concrete(pattern string) string {
	if !strings.HasPrefix(pattern, "/") {
		pattern = "/v1/" + pattern
	}
	return strings.NewReplacer("{client}", "shop", "{tree}", "none", "{level}", "0", "{index}", "000", "{mount}", "transit", "{approval}", "0123456789abcdef", "{name}", "k", "{hash}", "sha2-256", "{policy}", "p", "{prefix}", "auth/gone", "{role}", "r", "{kind}", "signing-key", "{version}", "1", "{bytes}", "16", "{source}", "platform", "{issuer}", "acme", "{profile}", "access").Replace(pattern)
}

// Client addresses for requests that are passed straight to the handler.
const (
	loopback  = "127.0.0.1:1234"
	elsewhere = "192.0.2.7:1234"
)

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

func send(t *testing.T, w io.Writer, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if _, err := io.WriteString(w, text); err != nil {
			t.Fatal(err)
		}
	}
}

const rootAttempt = "/v1/sys/generate-root/attempt"

func wantReply(t *testing.T, w *httptest.ResponseRecorder, status int, text string) {
	t.Helper()
	if w.Code != status || !strings.Contains(w.Body.String(), text) {
		t.Errorf("got %d %s, want %d with %q", w.Code, w.Body, status, text)
	}
}

func listedProxies() Networks {
	return Networks{netip.MustParsePrefix("10.0.0.0/24"), netip.MustParsePrefix("fe80::/64")}
}
