package verify_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/verify"
)

// The tests here run on the clock of testing/synctest, against an issuer in memory that can misbehave. Those with
// a real node are in test/e2e/verifier.

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	issuerURL = "https://signet.example/issuers/acme"
	audience  = "api://orders"
	serviceAt = "https://api.example"
)

type object = map[string]any

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func encode(v any) string { return base64.RawURLEncoding.EncodeToString(must(json.Marshal(v))) }

// signer is one version of an issuer's key.
type signer struct {
	kid     string
	private ed25519.PrivateKey
}

func newSigner() signer {
	_, private, _ := ed25519.GenerateKey(nil)
	return signer{rand.Text(), private}
}

func (s signer) jwk() []byte {
	return must(jose.PublicJWK(must(x509.MarshalPKIXPublicKey(s.private.Public())), jose.EdDSA, s.kid))
}

func jti(kind jose.Kind) string {
	var random [16]byte
	rand.Read(random[:])
	return jose.NewJTI(kind, &random)
}

// token returns a good token, but for the changes to its claims.
func (s signer) token(changes ...object) string {
	now := time.Now().Unix()
	claims := object{"iss": issuerURL, "aud": audience, "sub": "ann", "client_id": "web", "scope": "read write", "jti": jti(jose.Plain), "iat": now, "exp": now + 3600}
	for _, c := range changes {
		maps.Copy(claims, c)
	}
	return s.sign(object{"alg": "EdDSA", "kid": s.kid, "typ": "at+jwt"}, claims)
}

func (s signer) sign(header, claims object) string {
	input := []byte(encode(header) + "." + encode(claims))
	return string(jose.AppendSignature(input, ed25519.Sign(s.private, input)))
}

// issuer is an http.RoundTripper that serves an issuer's documents and introspection.
type issuer struct {
	t *testing.T
	signer

	mu       sync.Mutex
	keys     [][]byte
	jwksURI  string
	revoked  map[string]bool
	handlers map[string]http.HandlerFunc // last segment of a path, or "" for all → what answers instead
	calls    map[string]int              // last segment of a path → requests
	log      strings.Builder
}

// inBubble runs a parallel test on a fake clock.
func inBubble(t *testing.T, test func(t *testing.T, i *issuer)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		i := &issuer{t: t, signer: newSigner(), jwksURI: issuerURL + "/jwks.json", revoked: map[string]bool{}, handlers: map[string]http.HandlerFunc{}, calls: map[string]int{}}
		i.publish(i.signer)
		test(t, i)
	})
}

func (i *issuer) locked(f func()) {
	i.mu.Lock()
	defer i.mu.Unlock()
	f()
}

func (i *issuer) publish(signers ...signer) {
	i.locked(func() {
		i.keys = nil
		for _, s := range signers {
			i.keys = append(i.keys, s.jwk())
		}
	})
}

// answer replaces the handler of a path. nil restores it.
func (i *issuer) answer(name string, h http.HandlerFunc) { i.locked(func() { i.handlers[name] = h }) }

func (i *issuer) count(name string) (n int) {
	synctest.Wait()
	i.locked(func() { n = i.calls[name] })
	return n
}

func (i *issuer) Write(line []byte) (n int, err error) {
	i.locked(func() { n, err = i.log.Write(line) })
	return n, err
}

func (i *issuer) logged(text string) (n int) {
	synctest.Wait()
	i.locked(func() { n = strings.Count(i.log.String(), text) })
	return n
}

func respond(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}
}

func hang(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func (i *issuer) RoundTrip(r *http.Request) (*http.Response, error) {
	name, w := r.URL.Path[strings.LastIndexByte(r.URL.Path, '/')+1:], httptest.NewRecorder()
	var h http.HandlerFunc
	i.locked(func() {
		i.calls[name]++
		if h = i.handlers[name]; h == nil {
			h = i.handlers[""]
		}
		if h == nil {
			i.serve(name, w, r)
		}
	})
	if h != nil {
		h(w, r)
	}
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	return w.Result(), nil
}

func (i *issuer) serve(name string, w http.ResponseWriter, r *http.Request) {
	body := jose.AppendJWKS(nil, i.keys...)
	switch name {
	case "introspect":
		if id, secret, _ := r.BasicAuth(); id+":"+secret != "role:secret" && r.Header.Get("Authorization") != "Bearer sgt.good" {
			respond(401, `{"code":"invalid_credentials"}`)(w, r)
			return
		}
		fmt.Fprintf(w, `{"active":%t}`, !i.revoked[r.PostFormValue("token")])
		return
	case "openid-configuration":
		body = must(json.Marshal(object{"issuer": issuerURL, "jwks_uri": i.jwksURI}))
	}
	etag := fmt.Sprintf(`"%x"`, sha256.Sum256(body))
	w.Header().Set("Cache-Control", "public, max-age=300")
	w.Header().Set("Etag", etag)
	if r.Header.Get("If-None-Match") == etag {
		i.calls["304 "+name]++
		w.WriteHeader(http.StatusNotModified)
		return
	}
	w.Write(body)
}

// verifier returns a Verifier that has made its first attempt, or is waiting in it.
func (i *issuer) verifier(options ...verify.Option) *verify.Verifier {
	v := must(verify.New(issuerURL, append([]verify.Option{
		verify.Audience(audience), verify.HTTPClient(&http.Client{Transport: i}), verify.Logger(slog.New(slog.NewTextHandler(i, nil))),
	}, options...)...))
	i.t.Cleanup(v.Close)
	synctest.Wait()
	return v
}

// want checks the verdict on a token, and returns its error.
func want(t *testing.T, v *verify.Verifier, token string, want error, scopes ...string) error {
	t.Helper()
	claims, err := v.Verify(t.Context(), token, scopes...)
	if !errors.Is(err, want) || (claims == nil) == (err == nil) {
		t.Fatalf("got %+v, %v; want %v", claims, err, want)
	}
	return err
}

func mentions(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

// takes checks how far the clock moves during f.
func takes(t *testing.T, d time.Duration, f func()) {
	t.Helper()
	start := time.Now()
	if f(); time.Since(start) != d {
		t.Errorf("it took %s, want %s", time.Since(start), d)
	}
}

func sleep(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
