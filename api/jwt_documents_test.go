package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/rest"
)

func TestDocumentRoutesArePublicAndOutsideOfV1(t *testing.T) {
	t.Parallel()
	want := []string{"/issuers/{issuer}/jwks.json", "/issuers/{issuer}/.well-known/openid-configuration", "/.well-known/oauth-authorization-server/issuers/{issuer}"}
	routes := documentTable()
	if len(routes) != len(want) {
		t.Fatalf("%d documents: new public routes must be listed in this test", len(routes))
	}
	for i, r := range routes {
		if r.Path != want[i] || r.Methods != "GET HEAD OPTIONS" || r.Body != rest.NoBody || r.Auth != rest.Public || r.HandledAsWrite() || !strings.HasSuffix(r.Summary, ".") {
			t.Errorf("%+v", r)
		}
	}
}

// BenchmarkJWKS measures a complete JWKS request without the network.
func BenchmarkJWKS(b *testing.B) {
	s := newServer(b)
	do(s, "PUT", "/v1/jwt/issuers/acme", rootToken, `{"issuer":"https://acme.example"}`)
	if w := do(s, "GET", "/issuers/acme/jwks.json", "", ""); w.Code != http.StatusOK {
		b.Fatal(w.Code, w.Body)
	}
	b.ReportAllocs()
	for b.Loop() {
		do(s, "GET", "/issuers/acme/jwks.json", "", "")
	}
}
