package apitest_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/api/apitest/daemon"
)

func TestTransitSealAutoUnseals(t *testing.T) {
	t.Parallel()
	external := newExternalKMS(t)
	n := apitest.New(t, apitest.SealedBy(external.hcl()), apitest.Shares(5, 3))
	external.watch(n)
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	for i, again := range []func(){n.Restart, func() { n.Kill(); n.Start() }, n.Restart} {
		again()
		n.AwaitUnsealed()
		wantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
		// Rotating the barrier key must leave the wrapped root key usable for the next unseal.
		wantStatus(t, n.Post("sys/rotate", n.Root(), nil), 204)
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
	if external.called("transit/encrypt/unseal") != 1 || external.called("transit/decrypt/unseal") != 6 {
		t.Errorf("%d times wrapped, %d times unwrapped", external.called("transit/encrypt/unseal"), external.called("transit/decrypt/unseal"))
	}
}

func TestInitWithAutoUnseal(t *testing.T) {
	t.Parallel()
	external := newExternalKMS(t)
	n := apitest.New(t, apitest.SealedBy(external.hcl()), apitest.Shares(3, 2), apitest.Uninitialized())
	st := n.Get("sys/seal-status", "")
	if st.Text("type") != "transit" || st.At("recovery_seal") != true || st.At("initialized") != false {
		t.Errorf("%s", st)
	}
	wantText(t, wantError(t, n.Do("PUT", "sys/init", "", object{"secret_shares": 3, "secret_threshold": 2}), 400, "bad_request"),
		"parameters secret_shares,secret_threshold not applicable to seal type transit")
	wantError(t, n.Do("PUT", "sys/init", "", object{"secret_shares": 3, "secret_threshold": 2, "recovery_shares": 3, "recovery_threshold": 2}), 400, "bad_request")
	wantError(t, n.Do("PUT", "sys/init", "", object{"recovery_shares": 3, "recovery_threshold": 1}), 400, "bad_request")
	external.close()
	wantText(t, wantError(t, n.Do("PUT", "sys/init", "", object{"recovery_shares": 3, "recovery_threshold": 2}), 502, "seal_unavailable"), "answers 503")
	if r := n.Get("sys/init", ""); r.At("initialized") != false {
		t.Errorf("a cluster was made without its seal: %s", r)
	}
	external.on(nil)
	n.Init()
	n.AwaitUnsealed()
	if len(n.Shares()) != 3 {
		t.Errorf("%d recovery shares", len(n.Shares()))
	}
	external.watch(n)

	plain := apitest.New(t, apitest.Uninitialized())
	wantText(t, wantError(t, plain.Do("PUT", "sys/init", "", object{"recovery_shares": 3, "recovery_threshold": 2}), 400, "bad_request"),
		"parameters recovery_shares,recovery_threshold not applicable to seal type shamir")
}

func TestTheExternalKMSIsDownAtTheStart(t *testing.T) {
	skipIfShort(t, needsTime)
	t.Parallel()
	external := newExternalKMS(t)
	n := apitest.New(t, apitest.SealedBy(external.hcl()), apitest.Shares(3, 2))
	external.watch(n)
	external.close()
	n.Restart()
	if !strings.Contains(n.Log(), "sealed=true") {
		t.Error("the node did not say that it is sealed")
	}
	awaitUnsealError(t, n, external.proxy.URL+" answers 503: it is sealed, or not ready")
	r := wantStatus(t, n.Get("sys/metrics", ""), 200)
	if !strings.Contains(string(r.Body), "signet_seal_unwrap_failures_total ") || strings.Contains(string(r.Body), "signet_seal_unwrap_failures_total 0\n") {
		t.Errorf("no failures are counted: %s", r.Body)
	}
	// Make the external KMS drop every connection.
	external.on(func(w http.ResponseWriter, r *http.Request) bool {
		if c, _, err := w.(http.Hijacker).Hijack(); err == nil {
			_ = c.Close()
		}
		return true
	})
	awaitUnsealError(t, n, "cannot be reached")
	external.on(func(w http.ResponseWriter, _ *http.Request) bool {
		w.Header().Set("Location", "http://"+daemon.AddressForTest(t)+"/v1/transit/decrypt/unseal")
		w.WriteHeader(http.StatusTemporaryRedirect)
		return true
	})
	awaitUnsealError(t, n, "it redirects, which is not followed")
	external.on(func(w http.ResponseWriter, _ *http.Request) bool { fmt.Fprint(w, "<html>hello"); return true })
	awaitUnsealError(t, n, "is not the JSON")
	external.on(nil)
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
	external := newExternalKMS(t)
	n := apitest.New(t, apitest.SealedBy(external.hcl()), apitest.Shares(3, 2))
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	external.close()
	n.Restart()
	awaitUnsealError(t, n, "answers 503")
	wantStatus(t, n.Share(n.Shares()[2]), 200)
	st := n.Get("sys/seal-status", "")
	if fmt.Sprint(st.At("progress")) != "1" || st.At("recovery_seal") != true {
		t.Errorf("%s", st)
	}
	wantStatus(t, n.Share(n.Shares()[0]), 200)
	wantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
	if st := n.Get("sys/seal-status", ""); st.At("waiting") != nil {
		t.Errorf("it waits still: %s", st)
	}
	external.on(nil)
	// A node that an operator sealed does not auto-unseal.
	wantStatus(t, n.Do("PUT", "sys/seal", n.Root(), nil), 204)
	awaitUnsealError(t, n, "an operator sealed this node")
	time.Sleep(500 * time.Millisecond)
	if n.Get("sys/seal-status", "").At("sealed") != true {
		t.Error("it unsealed by itself against the operator")
	}
	n.Unseal()
	wantStatus(t, n.Do("PUT", "sys/seal", n.Root(), nil), 204)
	n.Restart()
	n.AwaitUnsealed()
	external.watch(n)
}

// Each kind of seal misconfiguration has its own error message. Recovery shares still unseal the
// node.
func TestWrongKeyWrongTokenWrongCluster(t *testing.T) {
	skipIfShort(t, needsProcesses)
	t.Parallel()
	external := newExternalKMS(t)
	external.Must("transit/keys/other", object{"type": "aes256-gcm96"})
	external.Must("transit/keys/plain", object{"type": "aes256-gcm96"})
	n := apitest.New(t, apitest.SealedBy(external.hcl()))
	external.watch(n)
	again := func(block, why string) {
		t.Helper()
		n.SealBy(block)
		n.Restart()
		awaitUnsealError(t, n, why)
		n.Unseal()
	}
	inline := func(token string) string { return fmt.Sprintf("token = %q", token) }
	again(external.hclOf("other", inline(external.seal("other"))), "the seal record has no wrapping from this seal")
	again(external.hclOf("other", inline(external.seal("other")), `name = "transit/unseal"`), "answers 400: the key does not decrypt")
	again(external.hclOf("unseal", inline(external.NewToken("default"))), "answers 403: the token has expired, or its policies do not allow update on transit/decrypt/unseal")
	again(external.hclOf("unseal", inline("nonsense")), "answers 403")
	again(external.hclOf("missing", inline(external.Root()), `name = "transit/unseal"`), "answers 400")
	loose := filepath.Join(t.TempDir(), "loose")
	must(t, os.WriteFile(loose, []byte(external.token), 0o644))
	again(external.hclOf("unseal", fmt.Sprintf("token_file = %q", loose)), "can be read by others (mode 0644)")
	again(external.hclOf("unseal", `token_file = "/nonexistent"`), "no such file")

	// Another cluster's root key must not unseal this cluster. Normally the KMS prevents that by
	// checking the associated data. Here the KMS does not support associated data, so the node
	// itself must reject the key.
	plain := external.hclOf("plain", inline(external.seal("plain")))
	external.on(refusesAD)
	other := apitest.New(t, apitest.SealedBy(plain))
	external.watch(other)
	foreign := external.lastKey()
	n.SealBy(plain)
	n.Restart()
	awaitUnsealError(t, n, "no wrapping from this seal")
	n.Unseal()
	wantStatus(t, n.Post("sys/migrate-seal", n.Root(), nil), 200)
	external.watch(n)
	external.on(func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.Contains(r.URL.Path, "/decrypt/") {
			return refusesAD(w, r)
		}
		fmt.Fprintf(w, `{"data":{"plaintext":%q}}`, b64(b64(string(foreign))))
		return true
	})
	n.Restart()
	awaitUnsealError(t, n, "belongs to another cluster (its cluster tag is")
	external.on(refusesAD)
	n.AwaitUnsealed()
}
