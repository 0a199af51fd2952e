package keysource

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/savedtext"
)

// maxKeys limits a set, and so the work for a token without a kid.
const maxKeys = 100

// key is one entry of a set. An unusable one is kept, to tell an operator why its tokens fail.
type key struct {
	kid      string
	public   *jose.JWK // nil if unusable
	spki     []byte    // public, as SPKI DER
	unusable error
}

// Algs returns the algorithms that a source can verify.
func Algs() []jose.Alg {
	return slices.DeleteFunc(jose.Algs(), func(a jose.Alg) bool { return a.Symmetric() || a.Kty() == jose.KtyAKP })
}

// Lists reports whether alg is among the accepted algorithms. EdDSA and Ed25519 are two names for one algorithm.
func Lists[Name ~string](accepted []Name, alg Name) bool {
	edwards := func(name Name) bool { return jose.Alg(name).Crv() == jose.CrvEd25519 }
	return slices.Contains(accepted, alg) || edwards(alg) && slices.ContainsFunc(accepted, edwards)
}

// parseSet reads a JWK Set. Unlike jose.ParseJWKS, it lets no entry spoil the others, and allows a kid
// twice, as RFC 7517, section 4.5, does for keys of different types.
func parseSet(raw []byte) ([]key, error) {
	entries, ok := jose.SplitJWKS(bytes.TrimPrefix(raw, []byte("\ufeff")))
	if !ok && bytes.Contains(raw, []byte(`"jwks_uri"`)) {
		return nil, errors.New("it is a discovery document, not a JWK Set; use the URL in its jwks_uri")
	}
	if !ok {
		return nil, errors.New(`it is not a JWK Set, which is a JSON object with the list "keys"`)
	}
	if len(entries) > maxKeys {
		return nil, fmt.Errorf("it has more than %d keys", maxKeys)
	}
	keys := make([]key, len(entries))
	for i, entry := range entries {
		keys[i] = parseJWK(entry)
	}
	return keys, nil
}

// checkUsable returns an error unless one of the keys can verify.
func checkUsable(keys []key) error {
	switch {
	case len(keys) == 0:
		return errors.New("it has no keys")
	case slices.ContainsFunc(keys, func(k key) bool { return k.public != nil }):
		return nil
	}
	return fmt.Errorf("it has no key that verifies signatures: %w", keys[0].unusable)
}

// parseJWK reads one entry of a set.
func parseJWK(raw []byte) key {
	public, err := jose.ParseForeignJWK(raw)
	if err == nil && !slices.ContainsFunc(Algs(), func(a jose.Alg) bool { return public.CheckVerify(a) == nil }) {
		err = errors.New("its use, key_ops, or alg doesn't allow a supported signature algorithm")
	}
	if err != nil {
		var named struct {
			KID string `json:"kid"`
		}
		_ = json.Unmarshal(raw, &named) // the kid of an unusable key only improves a message
		return key{kid: named.KID, unusable: err}
	}
	spki, _ := public.SPKI() // cannot fail for the key types of Algs
	return key{kid: public.KID, public: public, spki: spki}
}

// parseBlock reads the public key of a PEM block.
func parseBlock(block *pem.Block) key {
	spki := block.Bytes
	switch {
	case block.Type == "CERTIFICATE":
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return key{unusable: errors.New("its certificate cannot be read")}
		}
		spki = cert.RawSubjectPublicKeyInfo
	case strings.Contains(block.Type, "PRIVATE"):
		return key{unusable: errors.New("it is a private key; give the public one, which openssl pkey -pubout prints")}
	default:
		if public, err := x509.ParsePKCS1PublicKey(block.Bytes); err == nil {
			spki, _ = x509.MarshalPKIXPublicKey(public) // cannot fail for an RSA key
		}
	}
	for _, alg := range Algs() {
		if raw, err := jose.PublicJWK(spki, alg, ""); err == nil {
			k := parseJWK(raw)
			if k.public != nil {
				k.public.Alg = "" // PEM binds a key to no algorithm
			}
			return k
		}
	}
	return key{unusable: errors.New("it is not an RSA, ECDSA (P-256, P-384, P-521) or Ed25519 public key")}
}

// parsePasted reads PEM blocks, a JWK or a JWK Set. The text is stored and shown, so anything private in
// it is an error. Errors do not quote it.
//
// It also reads stored values, so it must not become stricter. A write calls CheckPEM as well.
func parsePasted(text string) (keys []key, err error) {
	raw := bytes.TrimSpace(bytes.TrimPrefix([]byte(text), []byte("\ufeff")))
	if bytes.HasPrefix(raw, []byte("{")) {
		var members map[string]jsontext.Value
		if json.Unmarshal(raw, &members) == nil && members["keys"] != nil {
			keys, err = parseSet(raw)
		} else {
			keys = []key{parseJWK(raw)}
		}
		if err == nil && slices.ContainsFunc(keys, func(k key) bool { return errors.Is(k.unusable, jose.ErrPrivateMember) }) {
			err = errors.New("it has a private or symmetric key; give only public keys")
		}
		if err != nil {
			return nil, err
		}
		return keys, checkUsable(keys)
	}
	blocks, complete := savedtext.StoredBlocks(raw)
	for _, block := range blocks {
		k := parseBlock(block)
		if k.unusable != nil {
			return nil, k.unusable
		}
		keys = append(keys, k)
	}
	if !complete {
		return nil, errors.New("expected a complete public key or certificate in PEM, a JWK, or a JWK Set")
	}
	return keys, nil
}
