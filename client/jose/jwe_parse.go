package jose

import (
	"bytes"
	"slices"

	"github.com/go-json-experiment/json/jsontext"
)

// Encrypted is a well-formed compact JWE (RFC 7516, section 3.1) that has not been decrypted. It
// owns its byte slices.
type Encrypted struct {
	Header EncHeader
	// AAD is the additional authenticated data: the protected header as received (RFC 7516, section
	// 5.2, step 14).
	AAD                      []byte
	Key, IV, Ciphertext, Tag []byte
	// Compact is the whole token as received.
	Compact string
}

// EncHeader is the protected header of a JWE. It is parsed by the same rules as Header, its JWS
// counterpart.
type EncHeader struct {
	Alg KeyAlg
	Enc Enc
	KID string // KID, Typ and Cty are empty if absent
	Typ string
	Cty string
	EPK *JWK // the sender's ephemeral public key, validated; set only for ECDH-ES
	Raw []byte
}

// ParseEncrypted is [ParseEncryptedAllowing] with the algorithms of [ServerAllowed]. It returns
// ErrMalformed for a token that it rejects.
func ParseEncrypted(token string) (*Encrypted, error) {
	return ParseEncryptedAllowing(token, ServerAllowed())
}

// ParseEncryptedAllowing parses a compact JWE that uses the allowed algorithms, or returns
// ErrMalformed.
//
// The token must have five unpadded base64url segments. Its encrypted key, IV and tag must have
// exactly the lengths that its algorithms require. The header must not contain "zip", "crit", "p2s"
// or "p2c". For ECDH-ES, the header's "epk" must be a valid public EC key; for other algorithms it
// must be absent.
func ParseEncryptedAllowing(token string, allow Allowed) (*Encrypted, error) {
	var parts [5][]byte
	text, err := split(token, parts[:])
	if err != nil {
		return nil, err
	}
	e := &Encrypted{AAD: text[:bytes.IndexByte(text, '.')], Key: parts[1], IV: parts[2], Ciphertext: parts[3], Tag: parts[4], Compact: token}
	if err := e.Header.parse(parts[0], allow); err != nil {
		return nil, err
	}
	return e, e.checkLengths()
}

func (e *Encrypted) checkLengths() error {
	alg, enc := e.Header.Alg, e.Header.Enc
	want := alg.keyLen(enc.KeySize())
	switch {
	case want >= 0 && len(e.Key) != want, want < 0 && len(e.Key) == 0:
		return malformed("its encrypted key has the wrong length for alg and enc")
	case len(e.IV) != enc.ivSize():
		return malformed("its iv has the wrong length for enc")
	case len(e.Tag) != enc.tagSize():
		return malformed("its tag has the wrong length for enc")
	case !enc.GCM() && (len(e.Ciphertext) == 0 || len(e.Ciphertext)%16 != 0):
		return malformed("its ciphertext is not a whole number of blocks")
	}
	return nil
}

// gcmWrapParams records which AES-GCM key wrapping parameters a header has.
type gcmWrapParams struct{ iv, tag bool }

func (h *EncHeader) parse(raw []byte, allow Allowed) error {
	h.Raw = raw
	var w gcmWrapParams
	if err := readHeader(raw, func(name []byte, value jsontext.Value) error { return h.member(&w, name, value) }); err != nil {
		return err
	}
	switch ecdh := h.Alg.kty() == KtyEC; {
	case !slices.Contains(allow.Algs, h.Alg):
		return malformed("its alg is not allowed")
	case !slices.Contains(allow.Encs, h.Enc):
		return malformed("its enc is not allowed")
	case ecdh != (h.EPK != nil):
		return malformed("epk is required with ECDH-ES and not allowed otherwise")
	case h.Alg.gcmWrap() != (w.iv && w.tag), w.iv != w.tag:
		return malformed("iv and tag are required in the header with AES-GCM key wrapping and not allowed otherwise")
	}
	return nil
}

func (h *EncHeader) member(w *gcmWrapParams, name []byte, value jsontext.Value) error {
	var err error
	switch string(name) {
	case "alg":
		h.Alg, err = nameOf[KeyAlg]("alg", value)
	case "enc":
		h.Enc, err = nameOf[Enc]("enc", value)
	case "epk":
		if h.EPK, err = ParseJWK(value); err != nil || h.EPK.KTY != KtyEC {
			err = malformed("its epk is not a valid EC public key")
		}
	case "apu", "apv":
		if text, ok := stringValue(value); !ok || !isBase64URL(text, -1) {
			err = malformed("apu or apv is not base64url")
		}
	case "iv":
		if text, ok := stringValue(value); !ok || !isBase64URL(text, 12) {
			err = malformed("the iv in its header is not 12 bytes long")
		}
		w.iv = true
	case "tag":
		if text, ok := stringValue(value); !ok || !isBase64URL(text, 16) {
			err = malformed("the tag in its header is not 16 bytes long")
		}
		w.tag = true
	case "p2s", "p2c":
		err = malformed("password-based encryption is not supported")
	default:
		err = commonMember(name, value, &h.KID, &h.Typ, &h.Cty)
	}
	return err
}

func nameOf[T KeyAlg | Enc](field string, value jsontext.Value) (T, error) {
	text, ok := stringValue(value)
	if !ok {
		return "", malformed(field + " is not a string")
	}
	return T(text), nil
}

// isBase64URL reports whether text is valid base64url that decodes to exactly size bytes. A size of
// -1 allows any length.
func isBase64URL(text []byte, size int) bool {
	if bytes.ContainsAny(text, "\r\n") {
		return false
	}
	got, err := b64.AppendDecode(nil, text)
	return err == nil && (size < 0 || len(got) == size)
}
