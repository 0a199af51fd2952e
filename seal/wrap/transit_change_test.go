package wrap

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/signet-kms/signet/test/harness/testca"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// vault returns a Transit backed by a fake Vault. If ignoresAD is set, the fake ignores associated
// data, as Vault did before 1.13. The fake does not encrypt: it returns the JSON request as the
// ciphertext.
func vault(t *testing.T, ignoresAD, derived bool) *Transit {
	return served(t, func(w http.ResponseWriter, r *http.Request) {
		var in, made cryptRequest
		_ = json.NewDecoder(r.Body).Decode(&in)
		if ignoresAD {
			in.AD = nil
		}
		decrypts := json.Unmarshal([]byte(in.Ciphertext), &made) == nil
		if derived && in.Context == nil || decrypts && !(bytes.Equal(in.AD, made.AD) && bytes.Equal(in.Context, made.Context)) {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		var out cryptResponse
		request, _ := json.Marshal(in)
		out.Data.Ciphertext, out.Data.Plaintext = string(request), made.Plaintext
		_ = json.NewEncoder(w).Encode(out)
	})
}

func TestVaultUpgradeToAssociatedData(t *testing.T) {
	t.Parallel()
	secret, binding := []byte("secret"), []byte("ours")
	for _, derived := range []bool{false, true} {
		old, upgraded := vault(t, true, derived), vault(t, false, derived)
		w, err := old.Wrap(t.Context(), secret, binding)
		if err != nil || w.Bound != derived {
			t.Errorf("derived %t: bound %t, %v", derived, w.Bound, err)
		}
		// Also try the blob as earlier Signet releases stored it. They labelled it "ad" even if the
		// KMS had ignored the associated data.
		for _, w.Blob = range [][]byte{w.Blob, bytes.Replace(w.Blob, []byte("plain|"), []byte("ad|"), 1)} {
			for _, kms := range []*Transit{old, upgraded} {
				if got, err := kms.Unwrap(t.Context(), w, binding); err != nil || !bytes.Equal(got, secret) {
					t.Errorf("%s, upgraded %t: %v", w.Blob, kms == upgraded, err)
				}
			}
		}
		w, err = upgraded.Wrap(t.Context(), secret, binding)
		must(t, err)
		if _, err := upgraded.Unwrap(t.Context(), w, []byte("theirs")); err == nil || !w.Bound {
			t.Errorf("derived %t: bound %t, for another cluster: %v", derived, w.Bound, err)
		}
	}
}

func TestTransitRetries(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status          int
		retryAfter      string
		failures, calls int32
	}{
		{429, "", 3, 4}, {500, "", 1, 2}, {502, "soon", 1, 2}, {503, "0", 9, 4}, {403, "", 1, 1}, {404, "", 1, 1},
		{429, "3600", 1, 1}, {503, "Fri, 01 Jan 2100 00:00:00 GMT", 1, 1},
	} {
		var calls atomic.Int32
		tr := served(t, func(w http.ResponseWriter, _ *http.Request) {
			if calls.Add(1) <= c.failures {
				w.Header().Set("Retry-After", c.retryAfter)
				w.WriteHeader(c.status)
			}
			fmt.Fprint(w, "{}")
		})
		_, err := tr.decrypt(t.Context(), cryptRequest{})
		if calls.Load() != c.calls || (err == nil) != (c.calls > c.failures) || err != nil && statusOf(err) != c.status {
			t.Errorf("%+v: %d calls, %v", c, calls.Load(), err)
		}
	}
}

func TestTransitRereadsTLSFiles(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"cluster_id":%q}`, r.TLS.PeerCertificates[0].Subject.CommonName)
	}))
	server.TLS, server.Config.ErrorLog = &tls.Config{ClientAuth: tls.RequireAnyClientCert}, log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	dir := t.TempDir()
	c := TransitConfig{Address: server.URL, KeyName: "k", Token: "t", CACert: filepath.Join(dir, "ca"), ClientCert: filepath.Join(dir, "cert"), ClientKey: filepath.Join(dir, "key")}
	write := func(path, kind string, der []byte) {
		must(t, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
	}
	issue := func(name string) []byte {
		cert := testca.SelfSigned(t, name)
		write(c.ClientCert, "CERTIFICATE", cert.Raw)
		must(t, os.WriteFile(c.ClientKey, []byte(cert.KeyPEM(t)), 0o600))
		return cert.Raw
	}
	write(c.CACert, "CERTIFICATE", issue("first"))
	tr := transit(t, c)
	want := func(text string) {
		t.Helper()
		if name, err := tr.Cluster(t.Context()); !strings.Contains(fmt.Sprint(name, err), text) {
			t.Errorf("want %q: %q, %v", text, name, err)
		}
	}
	want("not trusted")
	write(c.CACert, "CERTIFICATE", server.Certificate().Raw)
	want("first")
	issue("second")
	want("second")
	must(t, os.Remove(c.ClientKey))
	want("tls_client_key")
}
