package jose

import (
	"bytes"
	"slices"

	"github.com/go-json-experiment/json/jsontext"
)

// Limits on untrusted keys.
const (
	MaxJWK      = 16 << 10  // maximum size of one JWK, in bytes
	MaxJWKS     = 256 << 10 // maximum size of a JWK set, in bytes
	maxJWKs     = 100       // maximum number of keys in a JWK set
	maxJWKDepth = 8
)

// Params holds the JWK members that describe a key's purpose (RFC 7517, section 4). Absent members
// are empty.
type Params struct {
	KTY, Crv string
	Alg      string // the key's algorithm: the case-sensitive name of an Alg, KeyAlg or Enc
	Use      string // the key's purpose: "sig", "enc" or a custom value
	KeyOps   []string
	KID      string
}

// JWK is a validated third-party public key. It cannot hold a private key.
type JWK struct {
	Params
	key any // see Key
}

// Key returns the *ecdsa.PublicKey, *rsa.PublicKey, ed25519.PublicKey or *mldsakey.PublicKey. The
// caller must not modify it.
func (k *JWK) Key() any { return k.key }

// ParseJWK parses an untrusted public key. It returns ErrJWK, ErrUnsupportedKey or ErrPrivateMember
// on failure.
//
// It accepts Ed25519, ML-DSA, EC and RSA keys. An EC key must be a point on P-256, P-384 or P-521,
// with full-length coordinates. An RSA modulus must have 2048 to 8192 bits, no leading zero and no ROCA
// fingerprint (CVE-2017-15361). The RSA exponent must be odd and above 2^16.
//
// The members "use", "key_ops" and "alg" must agree with each other and with the key.
func ParseJWK(raw []byte) (*JWK, error) {
	m, err := readJWK(raw)
	if err != nil {
		return nil, err
	}
	return m.public()
}

// ReadJWK parses the parameters of any JWK, including a private or symmetric one, and checks that
// they are consistent. It does not load the key material. On failure it returns ErrJWK or
// ErrUnsupportedKey.
func ReadJWK(raw []byte) (*Params, error) {
	m, err := readJWK(raw)
	if err != nil {
		return nil, err
	}
	if err := m.checkConsistent(); err != nil {
		return nil, err
	}
	return &m.Params, nil
}

// members holds the recognised members of a JWK, with numbers decoded from base64url.
type members struct {
	Params
	x, y, n, e []byte
	pub        []byte // nil if malformed, which matters only for an AKP key
	private    bool   // whether the JWK has a member for secret key material, such as "d" or "k"
}

func readJWK(raw []byte) (*members, error) {
	if len(raw) > MaxJWK {
		return nil, badJWK("it is longer than 16 KiB")
	}
	m := &members{}
	known, err := readObject(raw, maxJWKDepth, m.member)
	switch {
	case err != nil:
		return nil, err
	case !known:
		return nil, badJWK("it must be one JSON object in UTF-8, without duplicate fields")
	case m.KTY == "":
		return nil, badJWK("it has no kty")
	}
	return m, nil
}

func (m *members) member(name []byte, value jsontext.Value) error {
	var err error
	switch string(name) {
	case "kty":
		m.KTY, err = textMember("kty", value)
	case "crv":
		m.Crv, err = textMember("crv", value)
	case "alg":
		m.Alg, err = textMember("alg", value)
	case "use":
		m.Use, err = textMember("use", value)
	case "kid":
		m.KID, err = textMember("kid", value)
	case "key_ops":
		m.KeyOps, err = opsMember(value)
	case "x":
		m.x, err = numberMember("x", value)
	case "y":
		m.y, err = numberMember("y", value)
	case "n":
		m.n, err = numberMember("n", value)
	case "e":
		m.e, err = numberMember("e", value)
	case "pub":
		m.pub, _ = numberMember("pub", value)
	case "d", "p", "q", "dp", "dq", "qi", "oth", "k", "priv", "seed":
		m.private = true
	}
	return err
}

// textMember parses a non-empty string under the same rules as a header's kid and typ.
func textMember(field string, value jsontext.Value) (string, error) {
	text, err := nameMember(field, value)
	if err != nil || text == "" {
		return "", badJWK(field + " is not a string of 1 to 256 bytes without control characters")
	}
	return text, nil
}

func numberMember(field string, value jsontext.Value) ([]byte, error) {
	if text, ok := stringValue(value); ok && bytes.IndexByte(text, '\r') < 0 && bytes.IndexByte(text, '\n') < 0 {
		if number, err := b64.AppendDecode(nil, text); err == nil && len(number) > 0 {
			return number, nil
		}
	}
	return nil, badJWK(field + " is not base64url without padding")
}

// opsMember parses key_ops, an array of distinct strings (RFC 7517, section 4.3). An empty array counts as absent,
// because WebCrypto exports one for the public half of a key that was generated only to sign or derive.
func opsMember(value jsontext.Value) ([]string, error) {
	wrong := badJWK("key_ops is not an array of distinct strings")
	var ops []string
	known := readArray(value, 16, func(item jsontext.Value) bool {
		op, ok := stringValue(item)
		if !ok || slices.Contains(ops, string(op)) {
			return false
		}
		ops = append(ops, string(op))
		return true
	})
	if !known {
		return nil, wrong
	}
	return ops, nil
}
