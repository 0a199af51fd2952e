package transit

import (
	"encoding/base64"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/kms/errs"
)

// resultPrefix starts every signature, HMAC and ciphertext. Vault clients parse the three fields of
// "vault:v<N>:<base64>".
const resultPrefix = "vault:v"

// formatResult encodes raw as "vault:v<N>:<base64>". If jws is set, it uses unpadded base64url.
func formatResult(version uint32, raw []byte, jws bool) string {
	enc := base64.StdEncoding
	if jws {
		enc = base64.RawURLEncoding
	}
	// Encode in pieces through a stack buffer, so that the result is the only allocation.
	const piece = 192 // input bytes per piece; a multiple of three, so that base64 adds no padding
	var text [piece / 3 * 4]byte
	var out strings.Builder
	out.Grow(len(resultPrefix) + 11 + enc.EncodedLen(len(raw)))
	out.WriteString(resultPrefix)
	out.Write(strconv.AppendUint(text[:0], uint64(version), 10))
	out.WriteByte(':')
	for len(raw) > piece {
		out.Write(enc.AppendEncode(text[:0], raw[:piece]))
		raw = raw[piece:]
	}
	out.Write(enc.AppendEncode(text[:0], raw))
	return out.String()
}

// parseResult is the inverse of formatResult. Its errors use Vault's wording. They wrap the kind
// argument: errs.BadSignature, errs.BadHMAC or errs.BadCiphertext.
//
// Surrounding whitespace is ignored, because the text is often read from a file.
func parseResult(text string, jws bool, kind *errs.Error) (version uint32, raw []byte, err error) {
	version, encoded, err := cutVersion(text, kind)
	if err != nil {
		return 0, nil, err
	}

	enc := base64.StdEncoding.Strict()
	if jws {
		enc = base64.RawURLEncoding.Strict()
	}
	// DecodeString skips line breaks. Reject them, so that each value has only one encoding.
	hasLineBreak := strings.Contains(encoded, "\r") || strings.Contains(encoded, "\n") // faster than ContainsAny
	if raw, err = enc.DecodeString(encoded); err != nil || hasLineBreak {
		return 0, nil, errs.Errorf(kind, "%s: unable to decode as base64; %s", kind.Error(), explainEncoding(encoded, jws, kind))
	}
	return version, raw, nil
}

// cutVersion is the first step of parseResult. It leaves the base64 as it is.
func cutVersion(text string, kind *errs.Error) (version uint32, encoded string, err error) {
	rest, ok := strings.CutPrefix(strings.Trim(text, " \t\r\n"), resultPrefix)
	if !ok {
		return 0, "", errs.Errorf(kind, "%s: no prefix; %s", kind.Error(), explainPrefix(text))
	}
	number, encoded, ok := strings.Cut(rest, ":")
	if !ok || strings.Contains(encoded, ":") {
		return 0, "", errs.Errorf(kind, "%s: wrong number of fields; send one whole value, with one prefix, as in vault:v1:BASE64", kind.Error())
	}
	n, err := strconv.ParseUint(number, 10, 32)
	if err != nil || n == 0 || number[0] == '0' || number[0] == '+' {
		return 0, "", errs.Errorf(kind, "%s: version number could not be decoded; versions count from 1, as in vault:v1:BASE64", kind.Error())
	}
	return uint32(n), encoded, nil
}

// explainPrefix says why text does not begin with resultPrefix. It quotes nothing: text may be a plaintext.
func explainPrefix(text string) string {
	switch {
	case strings.Contains(text, resultPrefix):
		return "there are quotes, invisible characters or other text before vault:v: send the value alone"
	case strings.HasPrefix(text, "dmF1bHQ6d"):
		return "the value was base64-encoded twice: send it as it was returned, beginning with vault:v"
	case strings.HasPrefix(text, "eyJ") && strings.Count(text, ".") >= 2:
		return "this is a JWT; send it to jwt/verify or jwt/decrypt"
	case strings.HasPrefix(text, "sgo."):
		return "this is an opaque access token; send it to jwt/verify"
	}
	return "send the whole value, which begins with vault:v; for one that was made elsewhere, put vault:v1: before its base64, with the key's version in place of 1"
}

// explainEncoding says why the last field of a value does not decode.
func explainEncoding(encoded string, jws bool, kind *errs.Error) string {
	_, notURL := base64.RawURLEncoding.DecodeString(encoded)
	switch {
	case strings.ContainsFunc(encoded, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`"'%\`, r) }):
		return "it has spaces, line breaks, quotes, escapes or invisible characters; in a form, + must be written as %2B"
	case jws && strings.ContainsAny(encoded, "+/="):
		return "marshaling_algorithm=jws takes base64url without padding, and this is standard base64: omit it, unless the signature was made with it"
	case !jws && notURL == nil && kind == errs.BadSignature:
		return "it may be truncated; if it was signed with marshaling_algorithm=jws, set that option here too"
	case !jws && strings.ContainsAny(encoded, "-_"):
		return "it is base64url: send standard base64 with padding"
	}
	return "it is truncated or altered, or has lost its padding"
}
