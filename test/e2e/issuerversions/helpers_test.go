//go:build slow

package issuerversions

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/test/harness/apitest"
)

type object = map[string]any

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// server is a node as one test sees it.
type server struct {
	*apitest.Node
	t *testing.T
}

// onOneNode runs the tests in parallel on one node.
func onOneNode(t *testing.T, tests map[string]func(server)) {
	t.Parallel()
	n := apitest.Prepared(t, apitest.Durability("os"))
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(server{n, t})
		})
	}
}

func (s server) post(path string, body any) apitest.Reply {
	s.t.Helper()
	r := s.DoRetrying("POST", path, s.Root(), body)
	if r.Status >= 300 {
		s.t.Fatalf("%s: %s", path, r)
	}
	return r
}

func (s server) read(path string) apitest.Reply { return s.Get(path, s.Root()) }

// refuses checks the status and a part of the message with which a write is refused.
func (s server) refuses(path string, body any, status int, text string) {
	s.t.Helper()
	if r := s.DoRetrying("POST", path, s.Root(), body); r.Status != status || !strings.Contains(string(r.Body), text) {
		s.t.Errorf("%s %v: %s, want %d with %q", path, body, r, status, text)
	}
}

func (s server) warns(r apitest.Reply, texts ...string) {
	s.t.Helper()
	for _, text := range texts {
		if !strings.Contains(fmt.Sprint(r.At("warnings")), text) {
			s.t.Errorf("no warning has %q: %s", text, r)
		}
	}
}

// issuer creates an issuer with the profile p. An ordinary one has the shortest lead time.
func (s server) issuer(name string, settings object) {
	s.t.Helper()
	if settings["outbound"] == nil {
		settings["issuer"], settings["jwks_max_age"] = "https://"+name+".example", 1
	}
	s.post("jwt/issuers/"+name, settings)
	s.post("jwt/issuers/"+name+"/profiles/p", object{"audience": []string{"api"}})
}

func (s server) sign(issuer string) string {
	s.t.Helper()
	return s.post("jwt/sign/"+issuer+"/p", object{"sub": "ann"}).Text("data", "token")
}

// wantVerdict checks the reason that verify gives; "" stands for an active token.
func (s server) wantVerdict(issuer, token, reason string) {
	s.t.Helper()
	if r := s.post("jwt/verify/"+issuer, object{"token": token, "audience": "api"}); r.Text("data", "reason") != reason || r.At("data", "active") != (reason == "") {
		s.t.Errorf("a token with the header %v: %s, want %q", s.part(token, 0), r, reason)
	}
}

// awaitSigner waits until a version signs.
func (s server) awaitSigner(issuer string, version int) {
	s.t.Helper()
	for end := time.Now().Add(time.Minute); fmt.Sprint(s.read("jwt/rotation/"+issuer).At("data", "active_version")) != fmt.Sprint(version); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			s.t.Fatalf("version %d of %s does not sign", version, issuer)
		}
	}
}

// kinds returns the algorithm and key type of each version.
func (s server) kinds(issuer string) string {
	var all []any
	for _, v := range s.read("jwt/issuers/"+issuer).At("data", "versions").([]any) {
		all = append(all, v.(object)["alg"], v.(object)["key_type"])
	}
	return fmt.Sprint(all)
}

// part returns a token's header (0) or claims (1).
func (s server) part(token string, at int) (out object) {
	s.t.Helper()
	raw, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[at])
	must(s.t, err)
	must(s.t, json.Unmarshal(raw, &out))
	return out
}

// imported returns the member import for a private key or, given bytes, a shared secret.
func (s server) imported(key any) object {
	s.t.Helper()
	raw, isSecret := key.([]byte)
	if !isSecret {
		var err error
		raw, err = x509.MarshalPKCS8PrivateKey(key)
		must(s.t, err)
	}
	wrapped, err := client.WrapKey(s.WrappingKey(s.t), raw)
	must(s.t, err)
	ciphertext, err := wrapped.Ciphertext.Value()
	must(s.t, err)
	return object{"ciphertext": ciphertext}
}

// signElsewhere signs the claims of a token again, with another library. kid may be "".
func (s server) signElsewhere(token string, alg jose.SignatureAlgorithm, key any, kid string) string {
	s.t.Helper()
	options := &jose.SignerOptions{}
	if kid != "" {
		options.WithHeader("kid", kid)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: alg, Key: key}, options)
	must(s.t, err)
	payload, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1])
	must(s.t, err)
	signed, err := signer.Sign(payload)
	must(s.t, err)
	text, err := signed.CompactSerialize()
	must(s.t, err)
	return text
}

func newP256(t *testing.T) *ecdsa.PrivateKey {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	return key
}
