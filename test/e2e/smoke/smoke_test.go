package smoke_test

import (
	"crypto/ecdsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/signet-kms/signet/test/harness/apitest"
)

type object = map[string]any

// signer is a caller that may only sign with the key "release".
type signer struct {
	token  string
	public *ecdsa.PublicKey
}

func newSigner(t *testing.T, n *apitest.Node) signer {
	t.Helper()

	key := n.Must("transit/keys/release", object{"type": "ecdsa-p256"})
	block, _ := pem.Decode([]byte(key.Text("data", "keys", "1", "public_key")))
	if block == nil {
		t.Fatalf("the response has no public key: %s", key)
	}
	public, err := x509.ParsePKIXPublicKey(block.Bytes)
	apitest.NoError(t, err)

	return signer{
		token:  n.Allow("signer", "transit/sign/release", "update"),
		public: public.(*ecdsa.PublicKey),
	}
}

// checkSigns asks n for a signature, and verifies it with the standard library.
func (s signer) checkSigns(t *testing.T, n *apitest.Node) {
	t.Helper()

	message := []byte("hello")
	reply := apitest.WantStatus(t, n.Post("transit/sign/release", s.token, object{"input": message}), 200)
	signature, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(reply.Text("data", "signature"), "vault:v1:"))
	apitest.NoError(t, err)

	digest := sha256.Sum256(message)
	if !ecdsa.VerifyASN1(s.public, digest[:], signature) {
		t.Errorf("the signature of node %s doesn't verify", n.ID())
	}
}

func TestSignatureNeedsAPolicy(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)

	newSigner(t, n).checkSigns(t, n)

	denied := n.Post("transit/sign/release", n.NewToken("default"), object{"input": "aGk="})
	apitest.WantStatus(t, denied, 403)
}

func TestJWTVerifiesWithTheJWKS(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example", "alg": "ES256"})
	n.Must("jwt/issuers/acme/profiles/access", object{"audience": []string{"api://orders"}})
	caller := n.Allow("issuer", "jwt/sign/acme/access", "update")

	issued := apitest.WantStatus(t, n.Post("jwt/sign/acme/access", caller, object{"sub": "user:1"}), 200)
	token, err := jwt.ParseSigned(issued.Text("data", "token"), []jose.SignatureAlgorithm{jose.ES256})
	apitest.NoError(t, err)

	var keys jose.JSONWebKeySet
	published := apitest.WantStatus(t, n.Get("/issuers/acme/jwks.json", ""), 200)
	apitest.NoError(t, json.Unmarshal(published.Body, &keys))

	var claims jwt.Claims
	apitest.NoError(t, token.Claims(keys, &claims))
	apitest.NoError(t, claims.Validate(jwt.Expected{
		Issuer:      "https://acme.example",
		Subject:     "user:1",
		AnyAudience: jwt.Audience{"api://orders"},
	}))
}

func TestKeyAndRevocationSurviveAKill(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	caller := newSigner(t, n)
	caller.checkSigns(t, n)
	revoked := n.NewToken("signer")
	n.Must("auth/token/revoke", object{"token": revoked})

	n.Kill()
	n.Start()
	n.Unseal()

	caller.checkSigns(t, n)
	apitest.WantError(t, n.Get("auth/token/lookup-self", revoked), 403, "invalid_token")
}

func TestFailover(t *testing.T) {
	t.Parallel()
	cluster := apitest.NewCluster(t, 3)
	formerLeader := cluster.Leader()
	caller := newSigner(t, formerLeader)

	formerLeader.Kill()
	for _, n := range append(cluster.Followers(), cluster.Leader()) {
		n.Must("transit/keys/created-on-"+n.ID(), nil)
		caller.checkSigns(t, n)
	}
	cluster.Leader().Must("auth/token/revoke", object{"token": caller.token})

	formerLeader.Start()
	cluster.Unseal(formerLeader)
	apitest.WantError(t, formerLeader.Get("auth/token/lookup-self", caller.token), 403, "invalid_token")
}
