package keysource

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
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

// parseSet reads a JWK Set. Unlike jose.ParseJWKS, it lets no entry spoil the others, and allows a kid
// twice, as RFC 7517, section 4.5, does for keys of different types.
func parseSet(raw []byte) ([]key, error) {
	entries, ok := jose.SplitJWKS(bytes.TrimPrefix(raw, []byte("\ufeff")))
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

// parseJWK mends the harmless faults of real issuers, and leaves the judgement to jose.ParseJWK.
func parseJWK(raw []byte) key {
	var members map[string]any
	if json.Unmarshal(raw, &members) != nil {
		return key{unusable: errors.New("it is not a JSON object with distinct names")}
	}
	for name, value := range members {
		if list, isList := value.([]any); value == nil || value == "" || isList && len(list) == 0 {
			delete(members, name)
		}
	}
	kid, _ := members["kid"].(string)
	if members["d"] != nil || members["k"] != nil || members["priv"] != nil { // whatever else is wrong with it
		return key{kid: kid, unusable: jose.ErrPrivateMember}
	}
	if chain, ok := members["x5c"].([]any); ok && members["n"] == nil && members["x"] == nil {
		text, _ := chain[0].(string)
		der, _ := base64.StdEncoding.DecodeString(text) // addKey refuses what is not whole
		if err := addKey(members, &pem.Block{Type: "CERTIFICATE", Bytes: der}); err != nil {
			return key{kid: kid, unusable: err}
		}
	}
	delete(members, "x5c")
	return fromMembers(kid, members)
}

func fromMembers(kid string, members map[string]any) key {
	crv, _ := members["crv"].(string)
	size := map[string]int{jose.CrvP256: 32, jose.CrvP384: 48, jose.CrvP521: 66, jose.CrvEd25519: 32}[crv]
	for _, name := range []string{"n", "e", "x", "y"} {
		// Numbers come with padding, in plain base64, with a sign byte, or without their leading zeros.
		text, _ := members[name].(string)
		number, err := base64.RawURLEncoding.DecodeString(strings.NewReplacer("=", "", "+", "-", "/", "_").Replace(text))
		if err == nil && text != "" {
			number = bytes.TrimLeft(number, "\x00")
			members[name] = base64.RawURLEncoding.EncodeToString(append(make([]byte, max(0, size-len(number))), number...))
		}
	}
	raw, err := json.Marshal(members)
	if err != nil {
		return key{kid: kid, unusable: err}
	}
	public, err := jose.ParseJWK(raw)
	if err == nil && !slices.ContainsFunc(Algs(), func(a jose.Alg) bool { return public.CheckVerify(a) == nil }) {
		err = errors.New("its use, key_ops or alg is not that of a supported signature")
	}
	if err != nil {
		return key{kid: kid, unusable: err}
	}
	spki, _ := x509.MarshalPKIXPublicKey(public.Key()) // cannot fail for the key types of Algs
	return key{kid: kid, public: public, spki: spki}
}

// addKey sets the members of a JWK that hold the public key of a PEM block.
func addKey(members map[string]any, block *pem.Block) error {
	spki := block.Bytes
	switch {
	case block.Type == "CERTIFICATE":
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return errors.New("its certificate cannot be read")
		}
		spki = cert.RawSubjectPublicKeyInfo
	case strings.Contains(block.Type, "PRIVATE"):
		return errors.New("it is a private key; give the public one, which openssl pkey -pubout prints")
	default:
		if public, err := x509.ParsePKCS1PublicKey(block.Bytes); err == nil {
			spki, _ = x509.MarshalPKIXPublicKey(public) // cannot fail for an RSA key
		}
	}
	for _, alg := range Algs() {
		if raw, err := jose.PublicJWK(spki, alg, ""); err == nil {
			var found map[string]any
			err = json.Unmarshal(raw, &found)
			for _, name := range []string{"kty", "crv", "n", "e", "x", "y"} {
				if value, ok := found[name]; ok {
					members[name] = value
				}
			}
			return err
		}
	}
	return errors.New("it is not an RSA, ECDSA (P-256, P-384, P-521) or Ed25519 public key")
}

// parsePasted reads PEM blocks, a JWK or a JWK Set. The text is stored and shown, so anything private in
// it is an error. Errors do not quote it.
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
	raw = savedtext.PEM(raw)
	for block, rest := pem.Decode(raw); block != nil; block, rest = pem.Decode(rest) {
		members := map[string]any{}
		if err := addKey(members, block); err != nil {
			return nil, err
		}
		k := fromMembers("", members)
		if k.unusable != nil {
			return nil, k.unusable
		}
		keys = append(keys, k)
	}
	if len(keys) == 0 || len(keys) != bytes.Count(raw, []byte("-----BEGIN")) {
		return nil, errors.New("want the text of a whole public key or certificate in PEM, of a JWK, or of a JWK Set")
	}
	return keys, nil
}
