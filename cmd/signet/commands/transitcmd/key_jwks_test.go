package transitcmd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

func TestJWKSOfAnOlderServer(t *testing.T) {
	t.Parallel()
	for code, status := range map[wire.Code]int{wire.UnsupportedPath: 404, wire.PermissionDenied: 403} {
		t.Run(string(code), func(t *testing.T) {
			t.Parallel()
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				body := `{"data":{"name":"web","keys":{"1":1700000000},"latest_version":1}}`
				if strings.HasSuffix(r.URL.Path, "/jwks") {
					w.WriteHeader(status)
					body = fmt.Sprintf(`{"errors":["no"],"code":%q}`, code)
				}
				_, _ = w.Write([]byte(body))
			}))
			defer server.Close()

			token := client.StaticToken(wire.SecretOf("token"))
			cl, err := client.New(client.Config{Addresses: []string{server.URL}, Token: token})
			if err != nil {
				t.Fatal(err)
			}
			defer cl.Close()

			_, err = readJWKS(t.Context(), cl.Transit(""), "web", "")
			if err == nil || !strings.Contains(err.Error(), "0.8.0") {
				t.Errorf("got %v, want an error that names release 0.8.0", err)
			}
		})
	}
}
