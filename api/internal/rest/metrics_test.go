package rest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/poll"
)

func wantMetric(t *testing.T, s *Server, line string) {
	t.Helper()
	w := httptest.NewRecorder()
	s.metrics.sets[AllMetrics].ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	if !strings.Contains(w.Body.String(), "\n"+line+"\n") {
		t.Errorf("the metrics lack %s", line)
	}
}

// wantCounted checks that the metrics show one request for each code and no successes.
func wantCounted(t *testing.T, s *Server, operation string, codes ...wire.Code) {
	t.Helper()
	for _, code := range codes {
		wantMetric(t, s, fmt.Sprintf("signet_requests_total{code=%q,operation=%q} 1", code, operation))
	}
	if operation != unrouted {
		wantMetric(t, s, fmt.Sprintf(`signet_requests_total{code="",operation=%q} 0`, operation))
	}
}

func TestRefusalMetrics(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	do(s, "POST", "/v1/jwt/issuers/acme", rootToken, `{"issuer":"https://acme.example"}`)
	do(s, "POST", "/v1/jwt/issuers/acme/profiles/access", rootToken, `{"audience":["api"],"subject":"^user:"}`)
	signed := do(s, "POST", "/v1/jwt/sign/acme/access", rootToken, `{"sub":"user:1","aud":"api"}`).Body.String()
	jwt := regexp.MustCompile(`eyJ[\w.-]+`).FindString(signed)
	if jwt == "" {
		t.Fatal(signed)
	}
	for _, bearer := range []string{"none", jwt} {
		r := httptest.NewRequest("GET", "/v1/jwt/authorize/acme?audience=api&scope=admin", nil)
		r.Header.Set(wire.HeaderToken, rootToken)
		r.Header.Set("Authorization", "Bearer "+bearer)
		s.ServeHTTP(httptest.NewRecorder(), r)
	}
	wantCounted(t, s, "jwt/authorize", "unauthorized", "insufficient_scope")

	do(s, "LIST", "/v1/jwt/issuers?limit=many", rootToken, "")
	wantCounted(t, s, "jwt/issuers/list", wire.BadRequest)

	do(s, "POST", "/v1/transit/keys/k", rootToken, `{"type":"aes256-gcm96"}`)
	do(s, "POST", "/v1/transit/decrypt/k", rootToken, `{"batch_input":[{"ciphertext":"vault:v1:AAAA"}]}`)
	wantCounted(t, s, "transit/decrypt", wire.BadCiphertext)

	s.bodies.large.capacity = 0
	do(s, "POST", "/v1/transit/random/90000", rootToken, "")
	wantCounted(t, s, "transit/random", wire.Overloaded)

	s.Drain()
	do(s, "GET", "/v1/sys/health", "", "")
	wantCounted(t, s, "sys/health", "stopping")

	do(s, "POST", "/v1/sys/quotas/rate-limit/one", rootToken, `{"rate":1,"interval":"1h"}`)
	do(s, "GET", "/v1/nowhere", "", "")
	do(s, "GET", "/v1/nowhere", "", "")
	wantCounted(t, s, unrouted, wire.UnsupportedPath, wire.RateLimited)
}

// closedWriter simulates a client that has disconnected.
type closedWriter struct{ http.ResponseWriter }

func (closedWriter) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

func TestAbortedBackupIsCountedNotInternalError(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	var log strings.Builder
	s.Log = hclog.New(&hclog.LoggerOptions{Output: &log, Level: hclog.Error})
	r := httptest.NewRequest("GET", "/v1/sys/storage/raft/snapshot", nil)
	r.Header.Set(wire.HeaderToken, rootToken)
	defer func() {
		if end := recover(); end != http.ErrAbortHandler || log.Len() != 0 {
			t.Errorf("it ended with %v: %s", end, &log)
		}
		p, _ := s.router.find(r)
		wantCounted(t, s, p.methods["GET"].Operation, outcomeAborted)
	}()
	s.ServeHTTP(closedWriter{httptest.NewRecorder()}, r)
}

func TestANodeWithoutItsAuditLogIsNotServing(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := newServerIn(t, dir)
	wantMetric(t, s, "signet_serving 1")
	if err := os.Rename(filepath.Join(dir, "audit"), filepath.Join(dir, "away")); err != nil {
		t.Fatal(err)
	}
	poll.Eventually(t, "the node stops handling requests", func() bool {
		do(s, "POST", "/v1/transit/random/1", rootToken, "")
		return !s.KMS.Sys.Health().Serving
	})
	wantMetric(t, s, "signet_serving 0")
	do(s, "GET", "/v1/sys/health", "", "")
	wantCounted(t, s, "sys/health", wire.AuditUnavailable)
}
