package wrap

import (
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// engine is a fake transit engine that "encrypts" with base64. It uses Vault's JSON formats, which
// test/interop/vaultclient checks against the real server.
type engine struct {
	t       *testing.T
	refuses func(in map[string]any) bool // selects requests to reject with 400
	seen    []*http.Request
	token   string
}

func (e *engine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	e.seen = append(e.seen, r)
	body, _ := io.ReadAll(r.Body)
	in := map[string]any{}
	_ = json.Unmarshal(body, &in)
	if r.URL.Path != "/v1/sys/seal-status" && r.Header.Get("X-Vault-Token") != e.token {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprintf(w, `{"errors":["permission denied for %s"]}`, r.Header.Get("X-Vault-Token"))
		return
	}
	if e.refuses != nil && e.refuses(in) {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	switch r.URL.Path {
	case "/v1/keys/of/mine/encrypt/unseal":
		fmt.Fprintf(w, `{"data":{"ciphertext":"vault:v12:%s","key_version":12}}`, in["plaintext"])
	case "/v1/keys/of/mine/decrypt/unseal":
		fmt.Fprintf(w, `{"data":{"plaintext":%q}}`, strings.TrimPrefix(fmt.Sprint(in["ciphertext"]), "vault:v12:"))
	case "/v1/sys/seal-status":
		fmt.Fprint(w, `{"type":"shamir","cluster_id":"theirs"}`)
	default:
		w.WriteHeader(http.StatusNotFound)
	}
}

func newEngine(t *testing.T) (*engine, TransitConfig) {
	t.Helper()
	e := &engine{t: t, token: "hvs.a-token-of-theirs"}
	server := httptest.NewServer(e)
	t.Cleanup(server.Close)
	return e, TransitConfig{Address: server.URL + "/", MountPath: "/keys/of/mine/", KeyName: "unseal", Namespace: "team/a", Token: e.token}
}

func transit(t *testing.T, c TransitConfig) *Transit {
	t.Helper()
	tr, err := NewTransit(c)
	if err != nil {
		t.Fatal(err)
	}
	tr.retryWait = time.Millisecond
	return tr
}

func TestTransit(t *testing.T) {
	t.Parallel()
	secret, binding := []byte(strings.Repeat("s", 64)), []byte("whose it is")
	ad := base64.StdEncoding.EncodeToString(binding)
	for _, c := range []struct {
		refuses func(in map[string]any) bool
		form    string
		bound   bool
		calls   int
	}{
		{func(in map[string]any) bool { return in["associated_data"] == nil }, "ad", true, 2},
		{func(in map[string]any) bool { return in["context"] == nil }, "ad+context", true, 2},
		{func(in map[string]any) bool { return in["associated_data"] != nil }, "plain", false, 3},
	} {
		e, config := newEngine(t)
		e.refuses = c.refuses
		tr := transit(t, config)
		if tr.Type() != "transit" || tr.Name() != "keys/of/mine/unseal" {
			t.Errorf("%s %s", tr.Type(), tr.Name())
		}
		w, err := tr.Wrap(t.Context(), secret, binding)
		if err != nil || w.Version != 12 || w.Bound != c.bound || !strings.HasPrefix(string(w.Blob), c.form+"|vault:v12:") || len(e.seen) != c.calls {
			t.Errorf("%s: %+v, %v, after %d calls", c.form, w, err, len(e.seen))
		}
		e.refuses = func(in map[string]any) bool { // Unwrap must send the same optional parameters as Wrap did
			return c.bound && in["associated_data"] != ad || c.form == "ad+context" && in["context"] != ad || c.form == "plain" && len(in) != 1
		}
		got, err := tr.Unwrap(t.Context(), w, binding)
		if err != nil || string(got) != string(secret) {
			t.Errorf("%s: %q, %v", c.form, got, err)
		}
		for _, r := range e.seen {
			if r.Header.Get("X-Vault-Namespace") != "team/a" || r.Header.Get("X-Vault-Request") != "true" {
				t.Errorf("headers %v", r.Header)
			}
		}
		e.refuses = nil
		if id, err := tr.Cluster(t.Context()); id != "theirs" || err != nil || e.seen[len(e.seen)-1].Header.Get("X-Vault-Token") != "" {
			t.Errorf("cluster %q, %v", id, err)
		}
	}
	e, config := newEngine(t)
	tr := transit(t, config)
	w, err := tr.Wrap(t.Context(), secret, binding)
	if err != nil {
		t.Fatal(err)
	}
	w.Blob = append([]byte("new|"), w.Blob...)
	if _, err := tr.Unwrap(t.Context(), w, binding); err == nil || !strings.Contains(err.Error(), "newer release") || len(e.seen) != 2 {
		t.Errorf("an unknown form: %v", err)
	}
}

// Errors must not include the KMS's response body, which may quote the request.
func TestTransitFailures(t *testing.T) {
	t.Parallel()
	nobody := "http://" + daemon.AddressForTest(t)
	for status, says := range map[int]string{
		400: "responded with 400: the key does not exist or does not encrypt: transit/encrypt/k", 401: "responded with 401", 403: "responded with 403: the token has expired",
		404: "no such engine or key", 307: "redirects", 429: "responded with 429", 500: "responded with 500", 503: "it is sealed",
		200: "no ciphertext", 201: "responded with 201",
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			w.Header().Set("Location", nobody)
			w.WriteHeader(status)
			_ = json.NewEncoder(w).Encode(map[string]any{"errors": []string{r.Header.Get("X-Vault-Token"), string(body)}})
		}))
		tr := transit(t, TransitConfig{Address: server.URL, KeyName: "k", Token: "the-token"})
		_, err := tr.Wrap(t.Context(), []byte("the-secret"), nil)
		var f *Failure
		if !errors.As(err, &f) || !strings.Contains(err.Error(), says) || !strings.HasPrefix(err.Error(), server.URL) || f.Detail() != "" {
			t.Errorf("%d: %v", status, err)
		}
		for _, hidden := range []string{"the-token", "the-secret", base64.StdEncoding.EncodeToString([]byte("the-secret"))} {
			if err == nil || strings.Contains(err.Error(), hidden) {
				t.Errorf("%d tells %q: %v", status, hidden, err)
			}
		}
		server.Close()
	}
	down := transit(t, TransitConfig{Address: nobody, KeyName: "k", Token: "t"})
	if _, err := down.Wrap(t.Context(), []byte("the-secret"), nil); err == nil || !strings.Contains(err.Error(), "cannot be reached") {
		t.Errorf("down: %v", err)
	}
	hang := make(chan struct{})
	for verb, serve := range map[string]http.HandlerFunc{
		"did not respond within 1s": func(http.ResponseWriter, *http.Request) { <-hang },
		"not the JSON": func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"data":{"ciphertext":"%s"}}`, strings.Repeat("x", maxResponse))
		},
	} {
		server := httptest.NewServer(serve)
		tr := transit(t, TransitConfig{Address: server.URL, KeyName: "k", Token: "t", Timeout: time.Second})
		if _, err := tr.Wrap(t.Context(), nil, nil); err == nil || !strings.Contains(err.Error(), verb) {
			t.Errorf("%s: %v", verb, err)
		}
		if verb != "not the JSON" {
			close(hang)
		}
		server.Close()
	}
	secure := httptest.NewUnstartedServer(http.NotFoundHandler())
	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	defer secure.Close()
	if _, err := transit(t, TransitConfig{Address: secure.URL, KeyName: "k", Token: "t"}).Wrap(t.Context(), nil, nil); err == nil || !strings.Contains(err.Error(), "not trusted") {
		t.Errorf("a strange certificate: %v", err)
	}
}

// The KMS's certificate is verified against tls_ca_cert and the server name.
func TestTransitTLS(t *testing.T) {
	t.Parallel()
	e := &engine{t: t, token: "t"}
	server := httptest.NewUnstartedServer(e)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	ca := filepath.Join(t.TempDir(), "ca.pem")
	block := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	if err := os.WriteFile(ca, block, 0o600); err != nil {
		t.Fatal(err)
	}
	config := TransitConfig{Address: server.URL, MountPath: "keys/of/mine", KeyName: "unseal", Token: "t", CACert: ca}
	for name, says := range map[string]string{"": "", "example.com": "", "elsewhere.example": "not trusted"} { // httptest's certificate covers example.com
		config.ServerName = name
		_, err := transit(t, config).Wrap(t.Context(), []byte("x"), nil)
		if (err == nil) != (says == "") || err != nil && !strings.Contains(err.Error(), says) {
			t.Errorf("%q: %v", name, err)
		}
	}
	config.CACert = filepath.Join(t.TempDir(), "empty.pem")
	if err := os.WriteFile(config.CACert, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := NewTransit(config); err == nil || !strings.Contains(err.Error(), "tls_ca_cert") {
		t.Error(err)
	}
}

func TestTokenFile(t *testing.T) {
	t.Parallel()
	e, config := newEngine(t)
	file := filepath.Join(t.TempDir(), "token")
	config.Token, config.TokenFile = "", file
	tr := transit(t, config)
	write := func(text string, mode os.FileMode) {
		t.Helper()
		_ = os.Remove(file)
		if err := os.WriteFile(file, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
	}
	for text, says := range map[string]string{"": "must contain a token", "two words": "must contain a token", "a\nb": "must contain a token", strings.Repeat("x", 5000): "too large"} {
		write(text, 0o600)
		if _, err := tr.Wrap(t.Context(), nil, nil); err == nil || !strings.Contains(err.Error(), says) || text != "" && strings.Contains(err.Error(), text) {
			t.Errorf("%q: %v", text, err)
		}
	}
	write(e.token, 0o644)
	if _, err := tr.Wrap(t.Context(), nil, nil); err == nil || !strings.Contains(err.Error(), "chmod 600") {
		t.Error(err)
	}
	write(e.token+"\n", 0o440) // the existing Transit must pick up the new token from the file
	if _, err := tr.Wrap(t.Context(), []byte("x"), nil); err != nil {
		t.Error(err)
	}
	if _, err := (token{file: t.TempDir()}).read(); err == nil || !strings.Contains(err.Error(), "not a regular file") {
		t.Error(err)
	}
}

func TestWhatIsMistakenForATokenIsNamed(t *testing.T) {
	t.Parallel()
	_, config := newEngine(t)
	file := filepath.Join(t.TempDir(), "token")
	for text, says := range map[string]string{
		"sgw.hidden": "contains a wrapping token", "sgs.hidden": "contains a secret ID",
		"env://hidden": "contains a reference with", "file:///hidden": "contains a reference with",
	} {
		if err := os.WriteFile(file, []byte("```\n"+text+" \n```\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, from := range [][2]string{{text, ""}, {"", file}} {
			config.Token, config.TokenFile = from[0], from[1]
			_, err := transit(t, config).Wrap(t.Context(), []byte("x"), nil)
			if err == nil || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), "hidden") {
				t.Errorf("%q: %v", from, err)
			}
		}
	}
}

func TestTokensAreNotPrinted(t *testing.T) {
	t.Parallel()
	const secret = "hvs.very-secret-token"
	tr := transit(t, TransitConfig{Address: "https://a", KeyName: "k", Token: secret})
	type nested struct {
		t token
		p *Transit
	}
	for name, v := range map[string]any{"token": fixedToken(secret), "*Transit": tr, "Transit": *tr, "nested": nested{fixedToken(secret), tr}} {
		var outs []string
		for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d", "%p"} {
			outs = append(outs, fmt.Sprintf(verb, v))
		}
		js, _ := json.Marshal(v)
		var log strings.Builder
		slog.New(slog.NewJSONHandler(&log, nil)).Info("x", "v", v)
		for _, out := range append(outs, string(js), log.String()) {
			if strings.Contains(out, secret) || strings.Contains(out, fmt.Sprintf("%x", secret)) {
				t.Errorf("%s printed the token: %s", name, out)
			}
		}
	}
	if _, err := json.Marshal(fixedToken(secret)); err == nil {
		t.Error("a token became JSON")
	}
}
