package jose_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"slices"
	"testing"

	gojose "github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/client/jose"
)

func checked[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// Each key verifies go-jose's token of its own algorithm, and nothing else. Wycheproof's cases reach Verifies in
// test/e2e/verifier.
func TestVerifies(t *testing.T) {
	t.Parallel()
	_, ed, _ := ed25519.GenerateKey(nil)
	ec := func(c elliptic.Curve) crypto.Signer { return checked(ecdsa.GenerateKey(c, rand.Reader)) }
	r := checked(rsa.GenerateKey(rand.Reader, 2048))
	keys := map[string]crypto.Signer{
		"ES256": ec(elliptic.P256()), "ES384": ec(elliptic.P384()), "ES512": ec(elliptic.P521()), "EdDSA": ed,
		"RS256": r, "RS384": r, "RS512": r, "PS256": r, "PS384": r, "PS512": r,
	}
	jwk := func(alg string) *jose.JWK {
		return checked(jose.ParseJWK(checked(gojose.JSONWebKey{Key: keys[alg].Public(), Algorithm: alg}.MarshalJSON())))
	}
	for alg, key := range keys {
		signer := checked(gojose.NewSigner(gojose.SigningKey{Algorithm: gojose.SignatureAlgorithm(alg), Key: key}, nil))
		token := checked(jose.Parse(checked(checked(signer.Sign([]byte("{}"))).CompactSerialize())))
		for other := range keys {
			if jwk(other).Verifies(token) != (other == alg) {
				t.Errorf("a token of %s, and the key of %s", alg, other)
			}
		}
		good := token.Signature
		for _, sig := range [][]byte{nil, good[1:], append([]byte{0}, good...), append(slices.Clone(good), 0), make([]byte, len(good))} {
			if token.Signature = sig; jwk(alg).Verifies(token) {
				t.Errorf("%s: the signature %x passes", alg, sig)
			}
		}
		if token.Signature, token.SigningInput = good, token.SigningInput[1:]; jwk(alg).Verifies(token) || new(jose.JWK).Verifies(token) {
			t.Errorf("%s: another input passes, or no key", alg)
		}
	}
}
