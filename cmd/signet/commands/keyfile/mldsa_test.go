package keyfile

import (
	"bytes"
	"encoding/base64"
	"encoding/pem"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/mldsakey"
)

func TestMLDSAKeyFiles(t *testing.T) {
	t.Parallel()
	seed, public := bytes.Repeat([]byte{0x2a}, 32), bytes.Repeat([]byte{7}, 1312)
	seedOnly, _ := mldsakey.MarshalPrivateKey(mldsakey.MLDSA44, seed, nil)
	withPublic, _ := mldsakey.MarshalPrivateKey(mldsakey.MLDSA44, seed, public)
	noSeed := bytes.Replace(seedOnly, []byte{0x80, 32}, []byte{0x04, 32}, 1)
	spki, _ := mldsakey.NewPublicKey(mldsakey.MLDSA44, public)
	asPEM := func(der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	}
	priv := base64.RawURLEncoding.EncodeToString(seed)
	jwk := `{"kty":"AKP","alg":"ML-DSA-44","kid":"k1","pub":"` + base64.RawURLEncoding.EncodeToString(public) + `","priv":"` + priv + `"}`
	for content, want := range map[string][]byte{
		string(seedOnly): seedOnly, asPEM(seedOnly): seedOnly, asPEM(withPublic): withPublic, jwk: withPublic, `{"keys":[` + jwk + `]}`: withPublic,
	} {
		if got, err := parsePrivateKey([]byte(content)); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%.30q: another key, or %v", content, err)
		}
	}
	for content, want := range map[string]string{
		string(noSeed):                                    "without its seed",
		asPEM(noSeed):                                     "without its seed",
		asPEM(seedOnly) + asPEM(seedOnly):                 "more than one private key",
		string(spki.SPKI()):                               "a public key",
		strings.Replace(jwk, `"priv"`, `"x"`, 1):          "the JWK is a public key",
		strings.Replace(jwk, priv, priv+"AAAA", 1):        "not a 32-byte seed",
		strings.Replace(jwk, "ML-DSA-44", "ML-DSA", 1):    "must be ML-DSA-44",
		strings.Replace(jwk, "ML-DSA-44", "ML-DSA-65", 1): "not an ML-DSA-65 public key",
	} {
		if _, err := parsePrivateKey([]byte(content)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), priv) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	if kid := parseKID([]byte(jwk)); kid != "k1" {
		t.Errorf("kid %q", kid)
	}
	if _, _, err := parseSecret([]byte(jwk)); err == nil || !strings.Contains(err.Error(), "not a symmetric key") {
		t.Errorf("as a secret: %v", err)
	}
}
