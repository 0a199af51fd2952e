//go:build slow

package sealing_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// A node renews its transit seal token and warns if the token will expire. A second Signet server
// acts as the external KMS. It issues a periodic token, as in docs/operate/auto-unseal.md, and a token with
// a maximum TTL.
func TestSealTokenLifetime(t *testing.T) {
	t.Parallel()
	external := fixture.NewExternalKMS(t)
	create := func(fields object) string {
		fields["policies"] = []string{"seal-unseal"}
		return external.Must("auth/token/create-orphan", fields).Text("auth", "client_token")
	}
	file := filepath.Join(t.TempDir(), "token")
	install := func(token string) {
		apitest.NoError(t, os.WriteFile(file+".new", []byte(token), 0o600))
		apitest.NoError(t, os.Rename(file+".new", file))
	}
	capped := create(object{"period": "1h", "explicit_max_ttl": "1h"})
	install(external.Token)
	n := apitest.New(t, apitest.SealedBy(external.HCLOf("unseal", fmt.Sprintf("token_file = %q", file))))
	n.TrackSecret("the token of the seal", capped)
	poll.Eventually(t, "a warning about an ordinary token", func() bool { return n.Get("sys/health", "").Text("seal_warning") != "" })

	var before int
	retryStep(t, func() {
		token := create(object{"period": "6s"})
		before = external.Called("auth/token/renew-self")
		install(token)
	}, func() error {
		if got := external.Called("auth/token/renew-self") - before; got < 2 {
			return fmt.Errorf("%d renewals, want one for the new file and one by the timer", got)
		}
		return nil
	})

	retryStep(t, func() { install(create(object{"period": "2h"})) }, func() error {
		return checkSealToken(t, n, "", 6000, 7200, "warning 0\n", "renewal_failures_total ")
	})

	retryStep(t, func() { install(capped) }, func() error {
		if err := checkSealToken(t, n, "less time than before", 3000, 3598, "warning 1\n", "ttl_seconds 3"); err != nil {
			return err
		}
		status := exec.Command(apitest.Binary(t), "status")
		status.Env = []string{"SIGNET_ADDR=" + n.URL(), "HOME=" + t.TempDir()}
		if out, err := status.CombinedOutput(); err != nil || !strings.Contains(string(out), "seal's token: 5") || !strings.Contains(string(out), "less time than before") {
			return errors.Join(err, fmt.Errorf("signet status: %s", out))
		}
		return nil
	})

	apitest.WantStatus(t, external.Post("auth/token/revoke-self", capped, nil), 204)
	retryStep(t, func() { install(capped) }, func() error {
		return checkSealToken(t, n, "expired or was revoked", 0, 0, "warning 1\n", "ttl_seconds 0\n")
	})
}

// retryStep calls act and then polls check until it passes. After ten seconds it starts over,
// because a step can fail by chance on a busy machine. For example, a short-lived token may expire
// before it is renewed.
func retryStep(t *testing.T, act func(), check func() error) {
	t.Helper()
	var err error
	for range 6 {
		act()
		for end := time.Now().Add(10 * time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
			if err = check(); err == nil {
				return
			}
		}
	}
	t.Fatal(err)
}

// checkSealToken returns an error unless the node reports the given warning, TTL range and metrics.
// A warning that reveals the KMS's key or address fails the test immediately, because anyone can
// read the warning without a token.
func checkSealToken(t *testing.T, n *apitest.Node, warning string, minTTL, maxTTL int64, metrics ...string) error {
	t.Helper()
	for _, path := range []string{"sys/seal-status", "sys/health"} {
		r := n.Get(path, "")
		got := r.Text("seal_warning")
		if strings.Contains(got, "transit/unseal") || strings.Contains(got, "127.0.0.1") {
			t.Fatalf("%s names the key or the address of the KMS: %s", path, got)
		}
		if r.Status != 200 || !strings.Contains(got, warning) || (got == "") != (warning == "") {
			return fmt.Errorf("%s: want warning %q, got %s", path, warning, r)
		}
		if ttl := apitest.Number(t, r, "seal_token_ttl"); ttl < minTTL || ttl > maxTTL {
			return fmt.Errorf("%s: want a TTL of %d to %d, got %s", path, minTTL, maxTTL, r)
		}
	}
	if !strings.Contains(n.Log(), warning) {
		return fmt.Errorf("warning %q is not logged", warning)
	}
	all := strings.ReplaceAll(string(n.Get("sys/metrics", n.Root()).Body), `{seal="transit/unseal"}`, "")
	for _, metric := range metrics {
		if !strings.Contains(all, "\nsignet_seal_token_"+metric) {
			return fmt.Errorf("no metric %q", metric)
		}
	}
	return nil
}
