//go:build slow

package sealing_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func TestTransitSealAutoUnseals(t *testing.T) {
	t.Parallel()
	external := fixture.NewExternalKMS(t)
	n := apitest.New(t, apitest.SealedBy(external.HCL()), apitest.Shares(5, 3))
	external.Watch(n)
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	for i, again := range []func(){n.Restart, func() { n.Kill(); n.Start() }, n.Restart} {
		again()
		n.AwaitUnsealed()
		apitest.WantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
		// Rotating the barrier key must leave the wrapped root key usable for the next unseal.
		apitest.WantStatus(t, n.Post("sys/rotate", n.Root(), nil), 204)
		if ok, failed := unsealedBy(t, n, "transit"); ok != i+2 || failed != 0 {
			t.Errorf("%d unseals are recorded and %d failures, want %d", ok, failed, i+2)
		}
	}
	st := n.Get("sys/seal-status", "")
	if st.Text("type") != "transit" || st.At("recovery_seal") != true || st.At("migration") != false || st.At("waiting") != nil ||
		fmt.Sprintf("%v of %v", st.At("t"), st.At("n")) != "3 of 5" {
		t.Errorf("%s", st)
	}
	if r := n.Get("sys/init", ""); r.At("initialized") != true {
		t.Errorf("%s", r)
	}
	// Expect six decrypt calls. Initialization makes two to test the wrapped root key, with and
	// without associated data. Each of the four unseals makes one.
	if external.Called("transit/encrypt/unseal") != 1 || external.Called("transit/decrypt/unseal") != 6 {
		t.Errorf("%d times wrapped, %d times unwrapped", external.Called("transit/encrypt/unseal"), external.Called("transit/decrypt/unseal"))
	}
}

func TestInitWithAutoUnseal(t *testing.T) {
	t.Parallel()
	external := fixture.NewExternalKMS(t)
	n := apitest.New(t, apitest.SealedBy(external.HCL()), apitest.Shares(3, 2), apitest.Uninitialized())
	st := n.Get("sys/seal-status", "")
	if st.Text("type") != "transit" || st.At("recovery_seal") != true || st.At("initialized") != false {
		t.Errorf("%s", st)
	}
	apitest.WantText(t, apitest.WantError(t, n.Do("PUT", "sys/init", "", object{"secret_shares": 3, "secret_threshold": 2}), 400, "bad_request"),
		"parameters secret_shares,secret_threshold not applicable to seal type transit")
	apitest.WantError(t, n.Do("PUT", "sys/init", "", object{"secret_shares": 3, "secret_threshold": 2, "recovery_shares": 3, "recovery_threshold": 2}), 400, "bad_request")
	apitest.WantError(t, n.Do("PUT", "sys/init", "", object{"recovery_shares": 3, "recovery_threshold": 1}), 400, "bad_request")
	external.Close()
	apitest.WantText(t, apitest.WantError(t, n.Do("PUT", "sys/init", "", object{"recovery_shares": 3, "recovery_threshold": 2}), 502, "seal_unavailable"), "responded with 503")
	if r := n.Get("sys/init", ""); r.At("initialized") != false {
		t.Errorf("a cluster was made without its seal: %s", r)
	}
	external.Intercept(nil)
	n.Init()
	n.AwaitUnsealed()
	if len(n.Shares()) != 3 {
		t.Errorf("%d recovery shares", len(n.Shares()))
	}
	external.Watch(n)

	plain := apitest.New(t, apitest.Uninitialized())
	apitest.WantText(t, apitest.WantError(t, plain.Do("PUT", "sys/init", "", object{"recovery_shares": 3, "recovery_threshold": 2}), 400, "bad_request"),
		"parameters recovery_shares,recovery_threshold not applicable to seal type shamir")
}

func TestTheExternalKMSIsDownAtTheStart(t *testing.T) {
	t.Parallel()
	external := fixture.NewExternalKMS(t)
	n := apitest.New(t, apitest.SealedBy(external.HCL()), apitest.Shares(3, 2))
	external.Watch(n)
	external.Close()
	n.Restart()
	if !strings.Contains(n.Log(), "sealed=true") {
		t.Error("the node did not say that it is sealed")
	}
	awaitUnsealError(t, n, external.Proxy.URL+" responded with 503: it is sealed, or not ready")
	r := apitest.WantStatus(t, n.Get("sys/metrics", ""), 200)
	if !strings.Contains(string(r.Body), "signet_seal_unwrap_failures_total ") || strings.Contains(string(r.Body), "signet_seal_unwrap_failures_total 0\n") {
		t.Errorf("no failures are counted: %s", r.Body)
	}
	// Make the external KMS drop every connection.
	external.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if c, _, err := w.(http.Hijacker).Hijack(); err == nil {
			_ = c.Close()
		}
		return true
	})
	awaitUnsealError(t, n, "cannot be reached")
	external.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		w.Header().Set("Location", "http://"+daemon.AddressForTest(t)+"/v1/transit/decrypt/unseal")
		w.WriteHeader(http.StatusTemporaryRedirect)
		return true
	})
	awaitUnsealError(t, n, "doesn't follow redirects")
	external.Intercept(func(w http.ResponseWriter, _ *http.Request) bool { fmt.Fprint(w, "<html>hello"); return true })
	awaitUnsealError(t, n, "is not the JSON")
	external.Intercept(nil)
	n.AwaitUnsealed()
	if _, failed := unsealedBy(t, n, "transit"); failed < 4 {
		t.Errorf("%d failures are recorded", failed)
	}
	if logged := strings.Count(n.Log(), "auto-unseal failed, retrying"); logged < 4 {
		t.Errorf("%d failures are logged", logged)
	}
}

// Recovery shares unseal the node while the external KMS is down.
func TestSharesUnsealWhileTheExternalKMSIsDown(t *testing.T) {
	t.Parallel()
	external := fixture.NewExternalKMS(t)
	n := apitest.New(t, apitest.SealedBy(external.HCL()), apitest.Shares(3, 2))
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	external.Close()
	n.Restart()
	awaitUnsealError(t, n, "responded with 503")
	apitest.WantStatus(t, n.Share(n.Shares()[2]), 200)
	st := n.Get("sys/seal-status", "")
	if fmt.Sprint(st.At("progress")) != "1" || st.At("recovery_seal") != true {
		t.Errorf("%s", st)
	}
	apitest.WantStatus(t, n.Share(n.Shares()[0]), 200)
	apitest.WantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
	if st := n.Get("sys/seal-status", ""); st.At("waiting") != nil {
		t.Errorf("it waits still: %s", st)
	}
	external.Intercept(nil)
	// A node that an operator sealed does not auto-unseal.
	apitest.WantStatus(t, n.Do("PUT", "sys/seal", n.Root(), nil), 204)
	awaitUnsealError(t, n, "an operator sealed this node")
	time.Sleep(500 * time.Millisecond)
	if n.Get("sys/seal-status", "").At("sealed") != true {
		t.Error("it unsealed by itself against the operator")
	}
	n.Unseal()
	apitest.WantStatus(t, n.Do("PUT", "sys/seal", n.Root(), nil), 204)
	n.Restart()
	n.AwaitUnsealed()
	external.Watch(n)
}

// Each kind of seal misconfiguration has its own error message. Recovery shares still unseal the
// node.
func TestWrongKeyWrongTokenWrongCluster(t *testing.T) {
	t.Parallel()
	external := fixture.NewExternalKMS(t)
	external.Must("transit/keys/other", object{"type": "aes256-gcm96"})
	external.Must("transit/keys/plain", object{"type": "aes256-gcm96"})
	n := apitest.New(t, apitest.SealedBy(external.HCL()))
	external.Watch(n)
	again := func(block, why string) {
		t.Helper()
		n.SealBy(block)
		n.Restart()
		awaitUnsealError(t, n, why)
		n.Unseal()
	}
	inline := func(token string) string { return fmt.Sprintf("token = %q", token) }
	again(external.HCLOf("other", inline(external.SealToken("other"))), "hasn't been migrated to this seal")
	again(external.HCLOf("other", inline(external.SealToken("other")), `name = "transit/unseal"`), "responded with 400: the key does not decrypt")
	again(external.HCLOf("unseal", inline(external.NewToken("default"))), "responded with 403: the token has expired, or its policies do not allow update on transit/decrypt/unseal")
	again(external.HCLOf("unseal", inline("nonsense")), "responded with 403")
	again(external.HCLOf("missing", inline(external.Root()), `name = "transit/unseal"`), "responded with 400")
	loose := filepath.Join(t.TempDir(), "loose")
	apitest.NoError(t, os.WriteFile(loose, []byte(external.Token), 0o644))
	again(external.HCLOf("unseal", fmt.Sprintf("token_file = %q", loose)), "can be read by others (mode 0644)")
	again(external.HCLOf("unseal", `token_file = "/nonexistent"`), "no such file")

	// Another cluster's root key must not unseal this cluster. Normally the KMS prevents that by
	// checking the associated data. Here the KMS does not support associated data, so the node
	// itself must reject the key.
	plain := external.HCLOf("plain", inline(external.SealToken("plain")))
	external.Intercept(refusesAD)
	other := apitest.New(t, apitest.SealedBy(plain))
	external.Watch(other)
	foreign := external.LastKey()
	n.SealBy(plain)
	n.Restart()
	awaitUnsealError(t, n, "hasn't been migrated to this seal")
	n.Unseal()
	apitest.WantStatus(t, n.Post("sys/migrate-seal", n.Root(), nil), 200)
	external.Watch(n)
	external.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.Contains(r.URL.Path, "/decrypt/") {
			return refusesAD(w, r)
		}
		fmt.Fprintf(w, `{"data":{"plaintext":%q}}`, fixture.Base64(fixture.Base64(string(foreign))))
		return true
	})
	n.Restart()
	awaitUnsealError(t, n, "belongs to another cluster (its cluster tag is")
	external.Intercept(refusesAD)
	n.AwaitUnsealed()
}

// refusesAD imitates a key that rejects associated data, such as a Vault RSA key.
func refusesAD(w http.ResponseWriter, r *http.Request) bool {
	body, err := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	if err == nil && !bytes.Contains(body, []byte(`"associated_data"`)) {
		return false
	}
	w.WriteHeader(http.StatusBadRequest)
	return true
}

// awaitUnsealError waits until the node reports an auto-unseal error that contains the given text.
func awaitUnsealError(t *testing.T, n *apitest.Node, why string) {
	t.Helper()
	var r apitest.Reply
	for end := time.Now().Add(30 * time.Second); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if r = n.Get("sys/seal-status", ""); strings.Contains(r.Text("waiting"), why) {
			if r.At("sealed") != true {
				t.Errorf("it waits and is not sealed: %s", r)
			}
			h := n.Get("sys/health", "")
			if h.Status != 503 || !strings.Contains(h.Text("why"), why) {
				t.Errorf("health does not say why: %s", h)
			}
			return
		}
	}
	t.Fatalf("want it to wait for %q: %s", why, r)
}

// unsealedBy counts auto-unseal attempts in the audit log. It returns the number of successes with
// the named seal, and the number of failures with any seal.
func unsealedBy(t *testing.T, n *apitest.Node, seal string) (ok, failed int) {
	t.Helper()
	recs, err := n.Audit()
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range recs {
		switch {
		case r.Operation != "sys/unseal" || r.DisplayName != "unattended":
		case r.Outcome == audit.OutcomeOK && r.Fields["seal"] != "":
			if r.Fields["seal"] == seal {
				ok++
			}
		case r.Outcome == audit.OutcomeFailed && r.Code == "seal_unavailable":
			failed++
		default:
			t.Errorf("record %+v", r)
		}
	}
	return ok, failed
}

// rawOf decodes the root key that was passed to a wrap command.
func rawOf(t *testing.T, text string) []byte {
	t.Helper()
	raw, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err != nil || len(raw) != 48 {
		t.Fatalf("%d bytes were given to wrap: %v", len(raw), err)
	}
	return raw
}
