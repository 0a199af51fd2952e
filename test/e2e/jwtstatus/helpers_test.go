//go:build slow

package jwtstatus

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
)

type object = map[string]any

func must(t *testing.T, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

// newCluster starts nodes that give their keys away, with the issuer acme, whose key n1 has made.
func newCluster(t *testing.T, nodes int, opts ...apitest.Option) (*apitest.Cluster, *apitest.Node) {
	t.Helper()
	t.Parallel()
	c := apitest.NewCluster(t, nodes, append(opts, apitest.RecordKeys())...)
	newIssuer(c.Nodes[0], "acme", "ES256")
	return c, c.Nodes[0]
}

func newIssuer(n *apitest.Node, name, alg string) {
	n.Must("jwt/issuers/"+name, object{"issuer": "https://" + name + ".example", "alg": alg, "leeway": 0, "jwks_max_age": 1, "rotation": object{"lead_time": 2}})
	n.Must("jwt/issuers/"+name+"/profiles/access", object{"audience": []string{"api"}})
}

func issue(t *testing.T, n *apitest.Node, issuer, profile string) string {
	t.Helper()
	r := n.DoRetrying("POST", "jwt/sign/"+issuer+"/"+profile, n.Root(), object{"sub": "ann"})
	token := r.Text("data", "token")
	if token == "" {
		t.Fatal(r)
	}
	n.TrackSecret("a JWT", token)
	return token
}

// rotate returns a token of the next version of acme's key.
func rotate(t *testing.T, c *apitest.Cluster, n *apitest.Node) (token string) {
	t.Helper()
	header := func(token string) string { return strings.Split(token, ".")[0] }
	before := issue(t, n, "acme", "access")
	n.Must("jwt/rotate/acme", nil)
	c.Eventually("the next version signs", func() bool {
		token = issue(t, n, "acme", "access")
		return header(token) != header(before)
	})
	return token
}

func restart(c *apitest.Cluster, n *apitest.Node) {
	n.Start()
	c.Unseal(n)
	c.Settle()
}

func checkpoint(t *testing.T, n *apitest.Node) {
	t.Helper()
	_, err := n.Client(n.Root()).Sys().CheckpointAudit(t.Context())
	must(t, err)
}

func segment(t *testing.T, token string, at int) []byte {
	t.Helper()
	raw, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[at])
	must(t, err)
	return raw
}

func claimsOf(t *testing.T, token string) (claims object) {
	t.Helper()
	must(t, json.Unmarshal(segment(t, token, 1), &claims))
	return claims
}

// forge signs a genuine token's header and claims again, with changes, using the latest key that n made
// for the issuer. A nil value removes a claim.
func forge(t *testing.T, n *apitest.Node, issuer, genuine string, changes object) string {
	t.Helper()
	payload := segment(t, genuine, 1)
	if changes != nil {
		claims := claimsOf(t, genuine)
		maps.Copy(claims, changes)
		maps.DeleteFunc(claims, func(_ string, value any) bool { return value == nil })
		payload, _ = json.Marshal(claims)
	}
	input := strings.Split(genuine, ".")[0] + "." + base64.RawURLEncoding.EncodeToString(payload)
	recorded, err := os.ReadFile(n.KeyRecord())
	must(t, err)
	forms := map[string][]byte{}
	for line := range strings.Lines(string(recorded)) {
		if fields := strings.Fields(line); strings.Contains(fields[0], "/"+issuer+"/") {
			forms[fields[1]], _ = hex.DecodeString(fields[2])
		}
	}
	var signature []byte
	digest := sha256.Sum256([]byte(input))
	private, _ := x509.ParsePKCS8PrivateKey(forms["pkcs8"])
	switch key := private.(type) {
	case *ecdsa.PrivateKey:
		r, s, err := ecdsa.Sign(rand.Reader, key, digest[:])
		must(t, err)
		signature = append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...)
	case *rsa.PrivateKey:
		signature, err = rsa.SignPKCS1v15(nil, key, crypto.SHA256, digest[:])
		must(t, err)
	case ed25519.PrivateKey:
		signature = ed25519.Sign(key, []byte(input))
	default:
		mac := hmac.New(sha256.New, forms["hmac"])
		mac.Write([]byte(input))
		signature = mac.Sum(nil)
	}
	token := input + "." + base64.RawURLEncoding.EncodeToString(signature)
	n.TrackSecret("a forged JWT", token)
	return token
}

// twin returns the token with the other form of its ECDSA signature.
func twin(t *testing.T, token string, curve elliptic.Curve) string {
	t.Helper()
	signature := segment(t, token, 2)
	s := signature[len(signature)/2:]
	new(big.Int).Sub(curve.Params().N, new(big.Int).SetBytes(s)).FillBytes(s)
	return token[:strings.LastIndexByte(token, '.')+1] + base64.RawURLEncoding.EncodeToString(signature)
}

func statusOf(t *testing.T, n *apitest.Node, issuer string, req wire.JWTStatusRequest) wire.JWTStatus {
	t.Helper()
	s, err := n.Client(n.Root()).JWT().Status(t.Context(), issuer, req, nil)
	must(t, err)
	return s
}

// want checks a token's origin, and the kinds of its doubts. It asks again while a running node is too slow.
func want(t *testing.T, n *apitest.Node, issuer, token, origin string, doubts ...string) wire.JWTStatus {
	t.Helper()
	for end := time.Now().Add(time.Minute); ; {
		s := statusOf(t, n, issuer, wire.JWTStatusRequest{Token: wire.SecretOf(token)})
		var kinds []string
		for _, d := range s.Doubts {
			if d.Kind != wire.JWTDoubtReadBack || slices.Contains(doubts, d.Kind) { // any restart leaves these
				kinds = append(kinds, d.Kind)
			}
		}
		slices.Sort(kinds)
		slices.Sort(doubts)
		if s.Origin == origin && slices.Equal(slices.Compact(kinds), doubts) {
			return s
		}
		if s.Origin != origin && s.Origin != wire.JWTOriginUnknown || !slices.Contains(kinds, wire.JWTDoubtNoAnswer) || time.Now().After(end) {
			t.Fatalf("want %s %v, got %+v", origin, doubts, s)
		}
	}
}

// history returns the events as words.
func history(s wire.JWTStatus) string {
	var words []string
	for _, e := range s.Events {
		word := strings.TrimSuffix(e.Kind+":"+e.Reason, ":")
		if e.OtherToken {
			word = fmt.Sprintf("(%s)", word)
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

// overwrite replaces the first occurrence of a text in the active segment by one of the same length.
func overwrite(t *testing.T, n *apitest.Node, old, with string) {
	t.Helper()
	n.Tampers()
	content, err := os.ReadFile(n.AuditLog())
	must(t, err)
	f, err := os.OpenFile(n.AuditLog(), os.O_WRONLY, 0)
	must(t, err)
	_, err = f.WriteAt([]byte(with), int64(bytes.Index(content, []byte(old))))
	must(t, err, f.Close())
}

// hashesOf returns the hashes in the records of a genuine token's issuance and of a forged one's verification.
func hashesOf(t *testing.T, n *apitest.Node, genuine, forged string) (issued, verified string) {
	t.Helper()
	id := n.Must("jwt/verify/acme", object{"token": forged}).RequestID()
	records, err := n.Audit()
	must(t, err)
	for _, r := range records {
		if r.Operation == "jwt/sign" && r.JTI == claimsOf(t, genuine)["jti"] {
			issued = r.Output
		} else if r.RequestID == id {
			verified = r.Input
		}
	}
	return issued, verified
}

func tempFile(t *testing.T, content []byte) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(name, content, 0o600))
	return name
}

// encryptLike encrypts a signed token to the RSA key box, under the kid of another encrypted token.
func encryptLike(t *testing.T, n *apitest.Node, other, signed string) string {
	t.Helper()
	var header struct{ KID string }
	must(t, json.Unmarshal(segment(t, other, 0), &header))
	block, _ := pem.Decode([]byte(n.Get("transit/keys/box", n.Root()).Text("data", "keys", "1", "public_key")))
	public, err := x509.ParsePKIXPublicKey(block.Bytes)
	must(t, err)
	e, err := jose.NewEncrypter(jose.A256GCM, jose.Recipient{Algorithm: jose.RSA_OAEP_256, Key: public, KeyID: header.KID}, new(jose.EncrypterOptions).WithContentType("JWT"))
	must(t, err)
	encrypted, err := e.Encrypt([]byte(signed))
	must(t, err)
	text, err := encrypted.CompactSerialize()
	must(t, err)
	return text
}

// command returns the CLI, logged in at n as root.
func command(t *testing.T, n *apitest.Node, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), apitest.Binary(t), args...)
	cmd.Env = []string{"HOME=" + t.TempDir(), "SIGNET_ADDR=" + n.URL(), "SIGNET_TOKEN=" + n.Root()}
	return cmd
}

// encryptingTo returns a profile whose tokens only the holder of key can read.
func encryptingTo(key *ecdsa.PrivateKey) object {
	return object{"audience": []string{"api"}, "encrypt": object{"recipient": jose.JSONWebKey{Key: key.Public()}, "alg": "ECDH-ES", "enc": "A256GCM"}}
}

func decrypt(t *testing.T, token string, key *ecdsa.PrivateKey) string {
	t.Helper()
	e, err := jose.ParseEncryptedCompact(token, []jose.KeyAlgorithm{jose.ECDH_ES}, []jose.ContentEncryption{jose.A256GCM})
	must(t, err)
	inner, err := e.Decrypt(key)
	must(t, err)
	return string(inner)
}
