package jose

import (
	"slices"

	"github.com/go-json-experiment/json/jsontext"
)

// Protected is a pre-encoded JWS protected header. It can be reused for all tokens with the same
// key version and typ. The zero value is not a valid header.
type Protected struct {
	encoded []byte // the header in base64url, followed by a dot; read-only
	header  *Header
}

// NewProtected encodes a header with sorted members, omitting kid, typ and cty if they are empty.
// The strings must be valid UTF-8.
func NewProtected(alg Alg, kid, typ, cty string) Protected {
	header := appendMember([]byte{'{'}, "alg", string(alg))
	header = appendMember(header, "cty", cty)
	header = appendMember(header, "kid", kid)
	header = append(appendMember(header, "typ", typ), '}')
	return Protected{append(b64.AppendEncode(nil, header), '.'), &Header{Alg: alg, KID: kid, Typ: typ, Cty: cty, Raw: header}}
}

// With returns a header that has one more member. value must be valid JSON, and name must not be in the
// header yet. Of the result's [Header], only Raw shows the member.
func (p Protected) With(name string, value []byte) Protected {
	h := *p.header
	raw, _ := jsontext.AppendQuote(slices.Concat(h.Raw[:len(h.Raw)-1], []byte(",")), name) // see appendMember
	h.Raw = slices.Concat(raw, []byte(":"), value, []byte("}"))
	return Protected{append(b64.AppendEncode(nil, h.Raw), '.'), &h}
}

// Header returns the header as Parse would return it. The caller must not modify it.
func (p Protected) Header() *Header { return p.header }

// Segment returns the first segment of tokens with this header, for use with ParseKnown.
func (p Protected) Segment() string { return string(p.encoded[:max(0, len(p.encoded)-1)]) }

// Len returns the length of the encoded header, including the trailing dot.
func (p Protected) Len() int { return len(p.encoded) }

// AppendSigningInput appends the encoded header and payload (RFC 7515, section 5.1, step 8).
func (p Protected) AppendSigningInput(dst, payload []byte) []byte {
	return b64.AppendEncode(append(dst, p.encoded...), payload)
}

// AppendSignature appends a dot and the encoded signature to dst, which must hold the token's
// signing input.
func AppendSignature(dst, sig []byte) []byte {
	return b64.AppendEncode(append(dst, '.'), sig)
}

// CompactLen returns the length of a token with the given payload and signature sizes in bytes.
func (p Protected) CompactLen(payload, sig int) int {
	return len(p.encoded) + b64.EncodedLen(payload) + 1 + b64.EncodedLen(sig)
}

// appendMember appends a string member to an open JSON object, unless value is empty.
func appendMember(dst []byte, name, value string) []byte {
	if value == "" {
		return dst
	}
	if dst[len(dst)-1] != '{' {
		dst = append(dst, ',')
	}
	dst = append(dst, '"')
	dst = append(append(dst, name...), '"', ':')
	// The error can be ignored. It only reports invalid UTF-8, and the output is valid JSON anyway.
	dst, _ = jsontext.AppendQuote(dst, value)
	return dst
}

// NewEncProtected encodes a JWE protected header, which is also the associated data (RFC 7516,
// section 5.1, step 14). It omits kid and cty if they are empty.
func NewEncProtected(alg KeyAlg, enc Enc, kid, cty string) []byte {
	header := appendMember([]byte{'{'}, "alg", string(alg))
	header = appendMember(header, "cty", cty)
	header = appendMember(header, "enc", string(enc))
	header = append(appendMember(header, "kid", kid), '}')
	return b64.AppendEncode(nil, header)
}

// CompactJWE assembles a compact JWE (RFC 7516, section 7.1). protected must already be encoded.
func CompactJWE(protected, key, iv, ciphertext, tag []byte) string {
	out := append([]byte(nil), protected...)
	for _, part := range [...][]byte{key, iv, ciphertext, tag} {
		out = b64.AppendEncode(append(out, '.'), part)
	}
	return string(out)
}
