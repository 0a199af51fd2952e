package keysource

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/internal/outbound"
)

func TestErrorsDoNotQuoteAQuery(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/down" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	client := must(outbound.New(outbound.Policy{Dev: true}, ""))
	defer client.Close()

	for path, discovery := range map[string]bool{"/down": false, "/.well-known/openid-configuration": true} {
		r := &remote{client: client, server: Server{URL: server.URL + path + `?key="swordfish`}, discovery: discovery}
		_, _, err := r.fetch(t.Context())
		if err == nil {
			t.Fatalf("fetching %s succeeded", path)
		}
		if strings.Contains(err.Error(), "swordfish") {
			t.Errorf("the error quotes the query: %v", err)
		}
	}
}
