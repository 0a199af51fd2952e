//go:build slow

package relyingparties

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"
)

// testJavaScript runs the scripts in testdata, which make their own assertions.
func (s *site) testJavaScript(t *testing.T) {
	node, dir := tool(t, "node"), installPackages(t)
	run := func(t *testing.T, script string, settings object) {
		t.Helper()
		s.runScript(t, dir, node, script, settings)
	}

	t.Run("openid-client", func(t *testing.T) {
		run(t, "openid.mjs", object{"id": "node-app", "secret": register(s.node, "node-app", object{"redirect_uris": []string{callback}})})
	})
	for id, pkce := range map[string]bool{"msal-pkce": true, "msal-nonce": false} {
		t.Run(id, func(t *testing.T) {
			secret := register(s.node, id, object{"redirect_uris": []string{callback}, "allow_nonce_without_pkce": !pkce})
			run(t, "msal.mjs", object{"id": id, "secret": secret, "pkce": pkce})
		})
	}
	t.Run("Auth.js", func(t *testing.T) {
		const app = "https://127.0.0.1" // never requested
		secret := register(s.node, "next-app", object{"redirect_uris": []string{app + "/auth/callback/acme"}})
		s.balancer.take()
		run(t, "authjs.mjs", object{"id": "next-app", "secret": secret, "app": app})
		if reads := len(s.balancer.take()["userinfo"]); reads != 1 {
			t.Errorf("it has read UserInfo %d times, want once", reads)
		}
	})
	t.Run("DPoP", func(t *testing.T) {
		orders, secrets := s.startGateway(t), map[string]string{}
		for id, method := range map[string]string{"public": "none", "confidential": "client_secret_basic"} {
			secrets[id] = register(s.node, id, object{"redirect_uris": []string{callback}, "token_endpoint_auth_method": method, "dpop_bound_access_tokens": true})
		}
		for _, library := range []string{"oauth4webapi", "openid-client"} {
			for _, c := range []struct {
				id    string
				clock time.Duration
			}{{"public", 0}, {"public", time.Hour}, {"public", -time.Hour}, {"confidential", 0}} {
				t.Run(fmt.Sprintf("%s/%s/%v", library, c.id, c.clock), func(t *testing.T) {
					s.balancer.take()
					run(t, "dpop.mjs", object{"library": library, "id": c.id, "secret": secrets[c.id], "clock": c.clock.Milliseconds(), "orders": orders})
					served := s.balancer.take()
					for _, endpoint := range []string{"token", "userinfo", "acme"} { // the last is jwt/authorize/acme
						if nodes := slices.Compact(slices.Sorted(slices.Values(served[endpoint]))); len(nodes) != 3 {
							t.Errorf("only the nodes %v have served %s", nodes, endpoint)
						}
					}
				})
			}
		}
	})
}

// installPackages returns a new directory with the scripts and their pinned packages.
func installPackages(t *testing.T) string {
	npm := exec.Command(tool(t, "npm"), "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier", "--prefer-offline", "--engine-strict")
	npm.Dir = t.TempDir()
	must(t, os.CopyFS(npm.Dir, os.DirFS("testdata")))
	if out, err := npm.CombinedOutput(); bytes.Contains(out, []byte("EINTEGRITY")) || bytes.Contains(out, []byte("EUSAGE")) {
		t.Fatalf("the lock file does not match package.json or a package: %s", out)
	} else if err != nil {
		t.Skipf("npm ci needs Node.js 20, and a registry or a filled cache: %v: %s", err, out)
	}
	return npm.Dir
}
