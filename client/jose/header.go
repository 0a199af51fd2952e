package jose

import (
	"bytes"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// Header limits.
const (
	MaxHeader      = 16 << 10 // maximum size of the JSON in bytes; leaves room for an x5c certificate chain
	maxHeaderDepth = 8        // maximum nesting depth of objects and arrays
	MaxKID         = 256      // maximum length in bytes of each of kid, typ and cty
)

// Header is the protected header of a JWS. It must be one UTF-8 JSON object. Names are
// case-sensitive, and after unescaping they must be unique at every level.
//
// "alg" is required and must be a known algorithm. "kid", "typ" and "cty" must be strings without
// control characters. "crit", "b64" and "zip" are rejected as unsupported. "enc" is rejected
// because it belongs in a JWE.
//
// Other members are ignored. This includes "jku", "jwk", "x5u" and "x5c", because a token must not
// supply its own key (RFC 8725, section 3.10).
type Header struct {
	Alg Alg
	KID string // KID, Typ and Cty are empty if absent
	Typ string
	Cty string
	Raw []byte // the header's JSON as received
}

func (h *Header) parse(raw []byte) error {
	h.Raw = raw
	err := readHeader(raw, func(name []byte, value jsontext.Value) error {
		var err error
		switch string(name) {
		case "alg":
			h.Alg, err = algMember(value)
		case "b64":
			err = malformed("its header has b64, but unencoded payloads are not supported")
		case "enc":
			err = malformed("its header has enc, so it is not a signed token")
		default:
			err = commonMember(name, value, &h.KID, &h.Typ, &h.Cty)
		}
		return err
	})
	if err == nil && h.Alg == "" {
		err = malformed("its header has no alg")
	}
	return err
}

func algMember(value jsontext.Value) (Alg, error) {
	name, ok := stringValue(value)
	if !ok {
		return "", malformed("alg is not a string")
	}
	alg, ok := knownAlg(name)
	if !ok {
		return "", malformed("its alg is not supported")
	}
	return alg, nil
}

// commonMember parses the header members that JWS and JWE share.
func commonMember(name []byte, value jsontext.Value, kid, typ, cty *string) error {
	var err error
	switch string(name) {
	case "kid":
		*kid, err = nameMember("kid", value)
	case "typ":
		*typ, err = nameMember("typ", value)
	case "cty":
		*cty, err = nameMember("cty", value)
	case "crit":
		// "crit" lists extensions that the verifier must understand, and this package supports
		// none. An empty list is invalid too (RFC 7515, section 4.1.11).
		err = malformed("its header has crit, but no extensions are supported")
	case "zip":
		err = malformed("it is compressed, which is not supported")
	}
	return err
}

// nameMember parses a string-valued header member such as kid. It limits the length and rejects
// control characters, because the value is used in lookups, responses and audit records.
func nameMember(field string, value jsontext.Value) (string, error) {
	text, ok := stringValue(value)
	switch {
	case !ok:
		return "", malformed(field + " is not a string")
	case len(text) > MaxKID:
		return "", malformed(field + " is longer than 256 bytes")
	case bytes.ContainsFunc(text, func(r rune) bool { return r < 0x20 || r >= 0x7f && r < 0xa0 }):
		return "", malformed(field + " has a control character")
	}
	switch string(text) { // avoid allocating for common values
	case "at+jwt":
		return "at+jwt", nil
	case "JWT":
		return "JWT", nil
	}
	return string(text), nil
}

// TypeEqual reports whether two typ or cty values name the same media type. It ignores case, and a
// value without a slash implies "application/" (RFC 7515, section 4.1.9). An empty value never
// matches.
func TypeEqual(a, b string) bool {
	return a != "" && b != "" && strings.EqualFold(shortType(a), shortType(b)) && isASCII(a) && isASCII(b)
}

func shortType(t string) string {
	const prefix = "application/"
	if len(t) > len(prefix) && strings.EqualFold(t[:len(prefix)], prefix) && !strings.Contains(t[len(prefix):], "/") {
		return t[len(prefix):]
	}
	return t
}

// isASCII reports whether s is all ASCII. TypeEqual needs this because strings.EqualFold applies
// Unicode folding, which would let the Kelvin sign match "k".
func isASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= 0x80 {
			return false
		}
	}
	return true
}
