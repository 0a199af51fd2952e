package sysapi

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestRestartingNodeRespondsAsSealed(t *testing.T) {
	t.Parallel()
	node := RestartingNode{NodeID: "n1", Seal: wire.SealStatus{Sealed: true}}
	handler := node.Handler(func() string { return "the cause" })

	for _, c := range []struct {
		method, target string
		status         int
		text           string
	}{
		{"GET", "/v1/sys/seal-status", 200, `"waiting":"the cause"`},
		{"GET", "/v1/sys/health", 503, `"why":"Vault is sealed: the cause"`},
		{"GET", "/v1/sys/health?sealedcode=299", 299, `"subcode":"restarting"`},
		{"GET", "/v1/sys/health?sealedcode=7", 503, `"sealed":true`},
		{"GET", "/v1/sys/init", 200, `"initialized":true`},
		{"GET", "/v1/sys/leader", 200, `"is_self":false`},
		{"PUT", "/v1/sys/init", 503, `"code":"sealed"`},
		{"PUT", "/v1/sys/unseal", 503, `"code":"no_leader"`},
		{"POST", "/v1/transit/sign/k", 503, `"errors":["Vault is sealed: the cause"]`},
	} {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), c.method, c.target, nil))

		if w.Code != c.status {
			t.Errorf("%s %s: the status is %d, want %d", c.method, c.target, w.Code, c.status)
		}
		if !strings.Contains(w.Body.String(), c.text) {
			t.Errorf("%s %s: the body lacks %s: %s", c.method, c.target, c.text, w.Body)
		}
	}
}
