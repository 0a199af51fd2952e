package keysource

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	gojose "github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/keycache"
	"github.com/signet-kms/signet/kms/internal/outbound"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newKey() *ecdsa.PrivateKey { return must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)) }

func sign(key any, alg jose.Alg, kid string) *jose.Token {
	signer := must(gojose.NewSigner(gojose.SigningKey{Algorithm: gojose.SignatureAlgorithm(alg), Key: gojose.JSONWebKey{Key: key, KeyID: kid}}, nil))
	return must(jose.Parse(must(must(signer.Sign([]byte("{}"))).CompactSerialize())))
}

// jwk returns a key's JSON, with members replaced by the pairs in changes.
func jwk(key any, changes ...any) string {
	var members map[string]any
	if err := json.Unmarshal(must(gojose.JSONWebKey{Key: key}.MarshalJSON()), &members); err != nil {
		panic(err)
	}
	for i := 0; i < len(changes); i += 2 {
		members[changes[i].(string)] = changes[i+1]
	}
	return string(must(json.Marshal(members)))
}

func set(keys ...string) string { return `{"keys":[` + strings.Join(keys, ",") + `]}` }

func armor(typ string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: typ, Bytes: der}))
}

func publicPEM(key crypto.Signer) string {
	return armor("PUBLIC KEY", must(x509.MarshalPKIXPublicKey(key.Public())))
}

func TestEveryAlgorithm(t *testing.T) {
	t.Parallel()
	r := must(rsa.GenerateKey(rand.Reader, 2048))
	keys := map[string]crypto.Signer{
		"": r, jose.CrvP256: newKey(), jose.CrvP384: must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader)),
		jose.CrvP521: must(ecdsa.GenerateKey(elliptic.P521(), rand.Reader)), jose.CrvEd25519: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)),
	}
	var pasted []string
	for _, key := range keys {
		pasted = append(pasted, publicPEM(key))
	}
	s := must(New(outbound.Policy{}, Settings{Pasted: pasted}))
	for _, alg := range Algs() {
		if alg == jose.Ed25519 { // go-jose knows only its older name
			continue
		}
		token := sign(keys[alg.Crv()], alg, "any")
		if err := s.Verify(t.Context(), token); err != nil {
			t.Errorf("%s: %v", alg, err)
		}
		token.Signature[len(token.Signature)/2] ^= 1
		if err := s.Verify(t.Context(), token); !errors.Is(err, ErrSignature) {
			t.Errorf("%s, with a changed signature: %v", alg, err)
		}
	}
	if err := s.Verify(t.Context(), sign([]byte(publicPEM(r)), jose.HS256, "")); !errors.Is(err, ErrAlg) {
		t.Errorf("an HMAC with the public key: %v", err)
	}
	s = must(New(outbound.Policy{}, Settings{Pasted: pasted, Algs: []jose.Alg{jose.PS256}}))
	if err := s.Verify(t.Context(), sign(r, jose.RS256, "")); !errors.Is(err, ErrAlg) {
		t.Errorf("an algorithm that is not listed: %v", err)
	}
}

func TestWhatIssuersPublish(t *testing.T) {
	t.Parallel()
	r, other := must(rsa.GenerateKey(rand.Reader, 2048)), newKey().Public()
	public, template := r.Public(), &x509.Certificate{SerialNumber: big.NewInt(1)}
	cert := must(x509.CreateCertificate(rand.Reader, template, template, public, r))
	chain := []string{base64.StdEncoding.EncodeToString(cert)}
	good := jwk(other, "kid", "other")
	for name, c := range map[string]struct {
		text, kid string
		want      error
	}{
		"no kid and no alg":        {jwk(public), "k", nil},
		"a token without a kid":    {set(good, jwk(public, "kid", "k")), "", nil},
		"unknown and broken keys":  {set(`{"kty":"NEW"}`, `7`, `{"kty":"EC","crv":"secp256k1"}`, jwk(public, "n", "AA"), jwk(public, "kid", "k")), "k", nil},
		"one kid for two keys":     {set(jwk(other, "kid", "k"), jwk(public, "kid", "k", "use", "enc"), jwk(public, "kid", "k")), "k", nil},
		"x5c beside the key":       {jwk(public, "x5c", chain, "x5t", "a"), "k", nil},
		"x5c alone":                {jwk(public, "n", nil, "e", nil, "x5c", chain), "k", nil},
		"a sign byte and padding":  {jwk(public, "n", base64.StdEncoding.EncodeToString(append([]byte{0}, r.N.Bytes()...))), "k", nil},
		"empty members":            {jwk(public, "kid", "", "alg", "", "key_ops", []string{}, "x5c", []string{}), "k", nil},
		"a certificate":            {armor("CERTIFICATE", cert), "k", nil},
		"PKCS #1":                  {armor("RSA PUBLIC KEY", x509.MarshalPKCS1PublicKey(&r.PublicKey)), "k", nil},
		"PEM on one line":          {"\ufeff" + strings.ReplaceAll(publicPEM(r), "\n", " "), "k", nil},
		"a SPIFFE bundle":          {set(jwk(other, "use", "x509-svid"), jwk(public, "kid", "k", "use", "jwt-svid")), "k", nil},
		"a SPIFFE CA":              {set(good, jwk(public, "use", "x509-svid", "x5c", chain)), "k", ErrUnknownKey},
		"another kid":              {jwk(public, "kid", "j"), "k", ErrUnknownKey},
		"another alg":              {jwk(public, "alg", "PS256"), "k", ErrUnknownKey},
		"a key for encryption":     {set(good, jwk(public, "kid", "k", "use", "enc")), "k", ErrUnknownKey},
		"an alg for encryption":    {set(good, jwk(public, "kid", "k", "alg", "RSA-OAEP")), "k", ErrUnknownKey},
		"key_ops that lack verify": {set(good, jwk(public, "kid", "k", "key_ops", []string{"wrapKey"})), "k", ErrUnknownKey},
	} {
		s, err := New(outbound.Policy{}, Settings{Pasted: []string{c.text}})
		if err == nil {
			err = s.Verify(t.Context(), sign(r, jose.RS256, c.kid))
		}
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for text, want := range map[string]string{
		"key.pem": "expected a complete", publicPEM(r) + publicPEM(r)[:90]: "expected a complete", set(): "no keys", `{"keys":7}`: "not a JWK Set",
		armor("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(r))): "private key", set(good, jwk(r)): "private or symmetric", jwk([]byte("secret")): "private or symmetric",
		set(good, jwk(r, "alg", "NEW", "kid", 7)):           "private or symmetric",
		publicPEM(must(rsa.GenerateKey(rand.Reader, 1024))): "2048 to 8192 bits", jwk(public, "use", "enc"): "no key that verifies",
		set(strings.Repeat(good+",", maxKeys) + good): "more than 100",
	} {
		if _, err := New(outbound.Policy{}, Settings{Pasted: []string{text}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: got %v, want %q", text, err, want)
		}
	}
}

// rig is a source with a server and a clock of its own.
type rig struct {
	*Source
	t       *testing.T
	url     string
	body    atomic.Value // string; "" answers 503
	gate    sync.RWMutex // holds back the responses
	fetches atomic.Int32
	ahead   atomic.Int64
}

func newRig(t *testing.T, body string) *rig {
	r := &rig{t: t}
	r.body.Store(body)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		r.fetches.Add(1)
		r.gate.RLock()
		defer r.gate.RUnlock()
		if r.body.Load() == "" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprint(w, r.body.Load())
	}))
	t.Cleanup(server.Close)
	r.url, r.Source = server.URL, must(New(outbound.Policy{Dev: true}, Settings{JWKS: []Server{{URL: server.URL}}}))
	t.Cleanup(r.Close)
	began := time.Now()
	r.now = func() time.Time { return began.Add(time.Duration(r.ahead.Load())) }
	return r
}

// pass moves the clock on, and finishes the fetch that is then due.
func (r *rig) pass(d time.Duration) {
	r.ahead.Add(int64(d))
	_ = r.Check(r.t.Context())
}

func (r *rig) want(step string, token *jose.Token, want error, fetches int32) {
	r.t.Helper()
	if err := r.Verify(r.t.Context(), token); !errors.Is(err, want) || r.fetches.Load() != fetches {
		r.t.Fatalf("%s: got %v after %d fetches, want %v after %d", step, err, r.fetches.Load(), want, fetches)
	}
}

func TestSchedule(t *testing.T) {
	t.Parallel()
	a, b := newKey(), newKey()
	byA, byB := sign(a, jose.ES256, "a"), sign(b, jose.ES256, "b")
	setA, setB := set(jwk(a.Public(), "kid", "a")), set(jwk(b.Public(), "kid", "b"))
	r := newRig(t, setA)
	r.want("the first token", byA, nil, 1)
	r.want("an unknown kid", byB, ErrUnknownKey, 2)
	r.want("a bad signature shares the limit", sign(b, jose.ES256, "a"), ErrSignature, 2)
	r.body.Store(setB)
	r.pass(demandEvery - time.Second)
	r.want("too soon again", byB, ErrUnknownKey, 2)
	r.pass(time.Second)
	r.want("after the pause", byB, nil, 3)
	r.want("a withdrawn key", byA, ErrUnknownKey, 3)
	r.body.Store("")
	r.pass(refreshEvery - time.Second)
	r.want("within the hour", byB, nil, 3)
	r.pass(time.Second)
	r.want("after a failed refresh", byB, nil, 4)
	first := r.Failure()
	r.pass(retryEvery)
	r.want("after a failed retry", byB, nil, 5)
	if f := r.Failure(); f == nil || !f.Since.Equal(first.Since) || f.Expires.Sub(f.Since) != keycache.KeepFor-refreshEvery || !strings.Contains(f.Err.Error(), "503") {
		t.Errorf("the failure is %+v", f)
	}
	r.pass(keycache.KeepFor - refreshEvery - retryEvery - time.Second)
	r.want("in the last second", byB, nil, 6)
	r.pass(time.Second)
	r.want("after a day", byB, ErrUnavailable, 7)
	r.body.Store(setB)
	r.pass(retryEvery)
	if r.want("after the outage", byB, nil, 8); r.Failure() != nil {
		t.Errorf("the failure stays: %+v", r.Failure())
	}
	r.body.Store(set())
	r.pass(refreshEvery)
	r.want("after all keys were withdrawn", byB, ErrUnavailable, 10)
}

func TestKeyReplacedUnderItsKID(t *testing.T) {
	t.Parallel()
	a, b, ed := newKey(), newKey(), ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	byA, byB := sign(a, jose.ES256, "k"), sign(b, jose.ES256, "k")
	r := newRig(t, set(jwk(a.Public(), "kid", "k")))
	r.want("the first key", byA, nil, 1)
	r.body.Store(set(jwk(b.Public(), "kid", "k")))
	r.want("the second key", byB, nil, 2)
	r.want("the replaced key", byA, ErrSignature, 2)
	r.body.Store(set(jwk(ed.Public(), "kid", "k", "alg", "Ed25519")))
	r.pass(demandEvery)
	r.want("a key of another type", sign(ed, jose.EdDSA, "k"), nil, 3)
	r.body.Store("")
	r.pass(demandEvery)
	r.want("a bad token during an outage", byA, ErrUnknownKey, 4)
}

func TestBothNamesOfEd25519AreListed(t *testing.T) {
	t.Parallel()
	if !Lists([]string{"EdDSA"}, "Ed25519") || !Lists([]string{"Ed25519"}, "EdDSA") || Lists([]string{"EdDSA"}, "ES256") || Lists([]string{"ES256"}, "EdDSA") {
		t.Error("EdDSA and Ed25519 must stand for each other, and for nothing else")
	}
}

func TestOnlyThoseWhoNeedAFetchWait(t *testing.T) {
	t.Parallel()
	a, b := newKey(), newKey()
	byA, byB := sign(a, jose.ES256, "a"), sign(b, jose.ES256, "b")
	r := newRig(t, set(jwk(a.Public(), "kid", "a")))
	r.want("the first token", byA, nil, 1)
	r.gate.Lock()
	r.body.Store(set(jwk(b.Public(), "kid", "b")))
	gone, hangUp := context.WithCancel(t.Context())
	hangUp()
	if err := r.Verify(gone, byB); !errors.Is(err, context.Canceled) {
		t.Errorf("the client that began the fetch: %v", err)
	}
	results := make(chan error)
	for range maxWaiting + 1 {
		go func() { results <- r.Verify(t.Context(), byB) }()
	}
	if err := <-results; !errors.Is(err, errCrowded) {
		t.Errorf("one too many: %v", err)
	}
	if err := r.Verify(gone, byA); err != nil {
		t.Errorf("a known key: %v", err)
	}
	r.gate.Unlock()
	for range maxWaiting {
		if err := <-results; err != nil {
			t.Errorf("one who waited: %v", err)
		}
	}
	r.want("afterwards", byB, nil, 2)
}

func TestOneOfSeveralServersFails(t *testing.T) {
	t.Parallel()
	key := newKey()
	down, up := newRig(t, ""), newRig(t, set(jwk(key.Public(), "kid", "a")))
	s := must(New(outbound.Policy{Dev: true}, Settings{JWKS: []Server{{URL: down.url}, {URL: up.url}}}))
	defer s.Close()
	if err := s.Verify(t.Context(), sign(key, jose.ES256, "a")); err != nil || s.Failure() == nil {
		t.Errorf("got %v and the failure %v", err, s.Failure())
	}
}
