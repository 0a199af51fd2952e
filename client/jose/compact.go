package jose

import (
	"encoding/base64"
	"strings"
)

// MaxToken is the maximum length in bytes of a compact JWS or JWE.
const MaxToken = 64 << 10

// Token is a parsed but unverified compact JWS (RFC 7515, section 3.1). It owns its byte slices.
type Token struct {
	Header    Header
	Payload   []byte // decoded payload; may be empty
	Signature []byte // decoded signature; never empty
	// SigningInput is the "header.payload" text that the signature covers, exactly as received (RFC
	// 7515, section 5.2, step 8).
	SigningInput []byte
}

// b64 is the strict base64url encoding. It rejects padding and non-zero trailing bits (RFC 4648,
// section 3.5), so that a token has only one encoding. Even in strict mode, Go's decoder ignores
// line breaks, so [split] rejects those separately.
var b64 = base64.RawURLEncoding.Strict()

// Parse parses a compact JWS. It requires three unpadded base64url segments, a valid [Header] and a
// non-empty signature. It returns ErrMalformed for anything else, including the JSON serialization
// (RFC 8725bis, section 3.14).
func Parse(token string) (*Token, error) {
	return ParseKnown(token, nil)
}

// ParseKnown is like Parse, but skips parsing a header that the caller already knows.
//
// The optional callback receives the encoded header. If that text matches a [Protected.Segment],
// the callback should return the corresponding [Protected.Header]. If the callback returns nil, the
// header is parsed as usual.
func ParseKnown(token string, known func(segment string) *Header) (*Token, error) {
	var parts [3][]byte
	text, err := split(token, parts[:])
	if err != nil {
		return nil, err
	}
	if len(parts[2]) == 0 {
		return nil, malformed("its signature is empty")
	}
	t := &Token{Payload: parts[1], Signature: parts[2], SigningInput: text[:strings.LastIndexByte(token, '.')]}
	if known != nil {
		if h := known(token[:strings.IndexByte(token, '.')]); h != nil {
			t.Header = *h
			return t, nil
		}
	}
	if err := t.Header.parse(parts[0]); err != nil {
		return nil, err
	}
	return t, nil
}

// split decodes the token's segments into parts and returns a copy of the undecoded token. It
// returns ErrMalformed unless there are exactly len(parts) valid segments.
//
// The parts share one buffer. Their capacities are limited, so appending to a part cannot overwrite
// the next.
func split(token string, parts [][]byte) ([]byte, error) {
	if len(token) > MaxToken {
		return nil, malformed("it is longer than 64 KiB")
	}
	if strings.Count(token, ".") != len(parts)-1 {
		return nil, malformed("it has the wrong number of segments")
	}
	if strings.IndexByte(token, '\n') >= 0 || strings.IndexByte(token, '\r') >= 0 {
		return nil, malformed("it contains a line break")
	}
	text := []byte(token)
	rest, out := text, make([]byte, b64.DecodedLen(len(token)))
	for i := range parts {
		segment := rest
		if i < len(parts)-1 {
			end := strings.IndexByte(token[len(token)-len(rest):], '.')
			segment, rest = rest[:end], rest[end+1:]
		}
		n, err := b64.Decode(out, segment)
		if err != nil {
			return nil, malformed("a segment is not base64url, or has padding or non-zero trailing bits")
		}
		parts[i], out = out[:n:n], out[n:]
	}
	return text, nil
}
