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

// A node renews its transit seal token and warns if the token will expire. A second Signet issues
// the tokens: a periodic one as in docs/auto-unseal.md, and one with a maximum TTL.
func TestSealTokenLifetime(t *testing.T) {
	t.Parallel()
	side := newTransitSide(t)
	create := func(fields object) string {
		fields["policies"] = []string{"seal-unseal"}
		return side.Must("auth/token/create-orphan", fields).Text("auth", "client_token")
	}
	file := filepath.Join(t.TempDir(), "token")
	install := func(token string) {
		must(t, os.WriteFile(file+".new", []byte(token), 0o600))
		must(t, os.Rename(file+".new", file))
	}
	capped := create(object{"period": "1h", "explicit_max_ttl": "1h"})
	install(side.token)
	n := apitest.New(t, apitest.SealedBy(side.hclOf("unseal", fmt.Sprintf("token_file = %q", file))))
	n.HandedOut("the token of the seal", capped)
	shows := func(warning string, least, most int64, metrics ...string) {
		t.Helper()
		eventually(t, "the warning '"+warning+"'", func() bool {
			got := n.Get("sys/seal-status", "").Text("seal_warning")
			return strings.Contains(got, warning) && (got == "") == (warning == "") && strings.Contains(n.Log(), warning)
		})
		for _, path := range []string{"sys/seal-status", "sys/health"} {
			r := wantStatus(t, n.Get(path, ""), 200)
			if ttl := number(t, r, "seal_token_ttl"); ttl < least || ttl > most || !strings.Contains(r.Text("seal_warning"), warning) {
				t.Errorf("%s: %s", path, r)
			}
			if text := r.Text("seal_warning"); strings.Contains(text, "transit/unseal") || strings.Contains(text, "127.0.0.1") {
				t.Errorf("%s names the key or the address of the KMS: %s", path, text)
			}
		}
		all := strings.ReplaceAll(string(n.Get("sys/metrics", n.Root()).Body), `{seal="transit/unseal"}`, "")
		for _, metric := range metrics {
			if !strings.Contains(all, "\nsignet_seal_token_"+metric) {
				t.Errorf("no metric %q", metric)
			}
		}
	}
	eventually(t, "a warning about an ordinary token", func() bool { return n.Get("sys/health", "").Text("seal_warning") != "" })

	before := side.called("auth/token/renew-self")
	install(create(object{"period": "6s"}))
	eventually(t, "a renewal by the timer", func() bool { return side.called("auth/token/renew-self") >= before+2 })
	install(create(object{"period": "2h"})) // long enough to outlast any stall
	eventually(t, "the new token", func() bool { return number(t, n.Get("sys/health", ""), "seal_token_ttl") > 6 })
	shows("", 6000, 7200, "warning 0\n", "renewal_failures_total ")

	install(capped)
	shows("less time than before", 3000, 3598, "warning 1\n", "ttl_seconds 3")
	status := exec.Command(apitest.Binary(t), "status")
	status.Env = []string{"SIGNET_ADDR=" + n.URL(), "HOME=" + t.TempDir()}
	if out, err := status.CombinedOutput(); err != nil || !strings.Contains(string(out), "seal's token: 5") || !strings.Contains(string(out), "less time than before") {
		t.Errorf("signet status: %v\n%s", err, out)
	}

	wantStatus(t, side.Post("auth/token/revoke-self", capped, nil), 204)
	install(capped)
	shows("expired or was revoked", 0, 0, "warning 1\n", "ttl_seconds 0\n")
}
