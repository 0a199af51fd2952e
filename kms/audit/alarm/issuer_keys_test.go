package alarm_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/mount"
)

func TestKeysThatCannotBeFetched(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler()) // the node lacks its CA
	t.Cleanup(server.Close)
	n := watch(t)
	ref, method := mount.Ref{Kind: mount.AuthMethods, Path: "ci"}, n.JWTAuth["jwt"]
	n.Succeeds(n.Mounts.Enable(t.Context(), n.RootCall("sys/auth/ci"), ref, wire.EnableMountRequest{Type: wire.StringOf("jwt")}))
	n.Succeeds(method.WriteConfig(t.Context(), n.RootCall("auth/ci/config"), wire.JWTAuthConfigRequest{JWKSURL: wire.StringOf(server.URL), BoundIssuer: wire.StringOf("i")}))
	n.Eventually("a fetch fails", func() bool { return len(method.Issuers.KeyFailures()) == 1 })
	n.after(time.Minute)
	n.after(10*time.Minute, "raised issuer_keys_old auth/ci")
	if !strings.Contains(n.fields["reason"], "certificate") {
		t.Errorf("the fields are %v", n.fields)
	}
	n.Succeeds(n.Mounts.Disable(t.Context(), n.RootCall("sys/auth/ci"), ref, nil))
	n.after(time.Second, "cleared issuer_keys_old auth/ci")
}
