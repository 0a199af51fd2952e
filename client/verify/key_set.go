package verify

import (
	"errors"
	"fmt"
	"sync"

	"github.com/cloudflare/circl/sign"
	"github.com/cloudflare/circl/sign/mldsa/mldsa44"
	"github.com/cloudflare/circl/sign/mldsa/mldsa65"
	"github.com/cloudflare/circl/sign/mldsa/mldsa87"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/mldsakey"
)

// Limits of a keySet. jose.ParseJWKS stops at 100 keys, which an issuer exceeds if it rotates often and its
// tokens live long.
const (
	maxKeys       = 1000
	maxWithoutKID = 8 // keys that are tried for a token without a kid
)

// keySet is one JWKS, ready for use. It is never modified, and the zero value is empty.
type keySet struct {
	byKID   map[string]key
	oldest  map[jose.Alg][]key      // the first maxWithoutKID keys of each algorithm
	headers map[string]*jose.Header // encoded → parsed, for the headers that Signet usually writes
}

// key reports whether a token has the key's algorithm and signature. The key, never the token, determines the
// algorithm (RFC 8725, section 3.1).
type key func(*jose.Token) bool

// parseKeySet skips the keys of unknown kinds (RFC 7517, section 5), and those without a kid or a signature
// algorithm. An invalid or private key, or a kid that is given twice, makes the whole set invalid.
func parseKeySet(body []byte) (keySet, error) {
	entries, ok := jose.SplitJWKS(body)
	if !ok || len(entries) > maxKeys {
		return keySet{}, fmt.Errorf("the response must be a JWKS with at most %d keys", maxKeys)
	}
	set := keySet{map[string]key{}, map[jose.Alg][]key{}, map[string]*jose.Header{}}
	for _, raw := range entries {
		jwk, err := jose.ParseJWK(raw)
		switch {
		case errors.Is(err, jose.ErrUnsupportedKey):
		case err != nil:
			return keySet{}, err
		case set.byKID[jwk.KID] != nil:
			return keySet{}, errors.New("two keys have the same kid")
		case jwk.KID != "" && jwk.CheckVerify(jose.Alg(jwk.Alg)) == nil:
			set.add(jwk)
		}
	}
	return set, nil
}

func (s *keySet) add(jwk *jose.JWK) {
	alg, k := jose.Alg(jwk.Alg), key(jwk.Verifies)
	if public, ok := jwk.Key().(*mldsakey.PublicKey); ok {
		k = mldsaKey(alg, public)
	}
	if s.byKID[jwk.KID] = k; len(s.oldest[alg]) < maxWithoutKID {
		s.oldest[alg] = append(s.oldest[alg], k)
	}
	for _, typ := range [...]string{"at+jwt", "JWT"} {
		p := jose.NewProtected(alg, jwk.KID, typ, "")
		s.headers[p.Segment()] = p.Header()
	}
}

// mldsaKey expands a key when it is first used. The standard library has no ML-DSA before Go 1.27.
func mldsaKey(alg jose.Alg, k *mldsakey.PublicKey) key {
	scheme := map[jose.Alg]sign.Scheme{jose.MLDSA44: mldsa44.Scheme(), jose.MLDSA65: mldsa65.Scheme(), jose.MLDSA87: mldsa87.Scheme()}[alg]
	expanded := sync.OnceValues(func() (sign.PublicKey, error) { return scheme.UnmarshalBinaryPublicKey(k.Bytes()) })
	return func(t *jose.Token) bool {
		public, err := expanded()
		return err == nil && alg.Check(&t.Header) == nil && scheme.Verify(public, t.SigningInput, t.Signature, nil)
	}
}

// check reports whether the set has the token's key, and whether that has signed it. A token without a kid is
// one of a former signer whose key was imported. A JWKS does not say which key that is.
func (s *keySet) check(t *jose.Token) (found, signed bool) {
	if t.Header.KID != "" {
		k, found := s.byKID[t.Header.KID]
		return found, found && k(t)
	}
	for _, k := range s.oldest[t.Header.Alg] {
		if k(t) {
			return true, true
		}
	}
	return false, false
}
