package apitest_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
)

func TestHAProxyInFront(t *testing.T) {
	skipIfShort(t, needsProcesses)
	t.Parallel()
	binary := tool(t, "haproxy")
	n := apitest.New(t, apitest.Durability("os"))
	gateway := setUpGateway(t, n)
	x, dir := newGatewayFixture(t), t.TempDir()
	for _, name := range []string{"haproxy.cfg", "signet.lua"} {
		writeFile(t, filepath.Join(dir, name), x.committed(name, n))
	}
	cmd := exec.Command(binary, "-db", "-f", "haproxy.cfg")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "SIGNET_GATEWAY_TOKEN="+gateway)
	x.run(cmd)

	good, revoked := mintJWT(n, "access", nil), mintJWT(n, "access", nil)
	n.Must("jwt/revoke/acme", object{"token": revoked})
	bearer := func(token string) string { return "Authorization: Bearer " + token }
	for _, method := range []string{"GET", "POST", "HEAD"} {
		r, seen := x.ask(method, "/orders/1?audience=api://other", bearer(good), "X-Signet-Subject: root", "x-signet-scope: admin", "X-Signet-Jti: 1",
			"X_Signet_Subject: root", "X.Signet.Subject: root", "X-Vault-Token: "+n.Root(), "X-Signet-Audience: api://other")
		if r.StatusCode != 200 || seen == nil {
			t.Fatalf("%s: status %d, the application saw %v", method, r.StatusCode, seen)
		}
		for name, want := range map[string]string{"X-Signet-Subject": "user:1", "X-Signet-Scope": "orders:read", "X-Signet-Claims": url64(string(part(t, good, 1)))} {
			if got := seen[name]; len(got) != 1 || got[0] != want {
				t.Errorf("%s is %q, want %q", name, got, want)
			}
		}
		if text := strings.ToLower(fmt.Sprint(seen)); strings.Contains(text, "[root]") || strings.Contains(text, strings.ToLower(gateway)) || seen["Authorization"] != nil || seen.Get("X-Signet-Jti") == "1" {
			t.Errorf("the application saw %s", text)
		}
	}
	x.refuses("no token", 401, noToken, "/")
	x.refuses("revoked", 401, badToken, "/", bearer(revoked))
	x.refuses("two tokens", 401, badToken, "/", bearer("x"), bearer(good))
	x.refuses("another audience", 401, badToken, "/?audience=api://other", bearer(mintJWT(n, "access", object{"aud": "api://other"})))
	x.refuses("no scope", 403, `Bearer realm="acme", error="insufficient_scope", scope="orders:read"`, "/", bearer(mintJWT(n, "access", object{"scope": "orders:write"})))
	n.Must("sys/seal", nil)
	x.refuses("sealed", 500, "", "/", bearer(good))
	n.Unseal()
	n.Must("auth/token/revoke", object{"token": gateway})
	x.refuses("a gateway whose token is revoked", 403, "", "/", bearer(good))
	n.Stop()
	x.refuses("down", 500, "", "/", bearer(good))
}
