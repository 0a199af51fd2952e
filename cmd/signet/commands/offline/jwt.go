package offline

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/jose"
)

// DecodedJWT is the unverified content of a token. Header and Claims are verbatim, or nil if
// unreadable.
type DecodedJWT struct {
	Header    []byte
	Claims    []byte
	Encrypted bool     // whether the token is a JWE, whose claims cannot be read without a key
	Malformed bool     // whether the input has the wrong number of segments, or an unreadable header or claims
	Problems  []string // one message for each format rule that the token violates
}

// DecodeJWT parses a compact token without verifying it. It decodes as much as possible and lists
// every violated rule.
func DecodeJWT(text string) DecodedJWT {
	var d DecodedJWT
	if trimmed := strings.TrimSpace(text); trimmed != text {
		// Surrounding whitespace is not reported as a problem, because a token read from a file
		// usually ends with a newline.
		text = trimmed
	}
	if len(text) > jose.MaxToken {
		d.problem("it is longer than 64 KiB")
		d.Malformed = true
		return d
	}
	parts := strings.Split(text, ".")
	if d.Encrypted = len(parts) == 5; d.Encrypted {
		d.Header = d.segment("the header", parts[0])
		d.Malformed = !isObject(d.Header)
		if _, err := jose.ParseEncrypted(text); err != nil {
			d.problem(shorten(err))
		}
		return d
	}
	if len(parts) != 3 {
		d.problem(fmt.Sprintf("it has %d segments: a signed token has 3, an encrypted one 5", len(parts)))
	}
	for i, part := range []string{"the header", "the payload", "the signature"} {
		if i >= len(parts) {
			break
		}
		raw := d.segment(part, parts[i])
		switch i {
		case 0:
			d.Header = raw
			d.header()
		case 1:
			d.Claims = raw
			d.claims()
		case 2:
			if len(raw) == 0 {
				d.problem("its signature is empty")
			}
		}
	}
	d.Malformed = len(parts) != 3 || !isObject(d.Header) || !isObject(d.Claims)
	return d
}

// isObject reports whether raw is a JSON object, tolerating duplicate names and invalid UTF-8.
func isObject(raw []byte) bool {
	return jsontext.Value(raw).IsValid(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)) && jsontext.Value(raw).Kind() == '{'
}

func (d *DecodedJWT) problem(text string) {
	for _, before := range d.Problems {
		if before == text {
			return
		}
	}
	d.Problems = append(d.Problems, text)
}

// segment decodes base64url. On failure it records a problem and tries a lenient decoding.
func (d *DecodedJWT) segment(part, text string) []byte {
	raw, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err == nil && !strings.ContainsAny(text, "\r\n") {
		return raw
	}
	d.problem(part + " is not base64url without padding, or has non-zero trailing bits")
	loose := strings.NewReplacer("+", "-", "/", "_", "=", "", "\r", "", "\n", "", " ", "").Replace(text)
	raw, err = base64.RawURLEncoding.DecodeString(loose)
	if err != nil {
		return nil
	}
	return raw
}

// header records the problems of the header and of each of its members.
func (d *DecodedJWT) header() {
	check := func(raw []byte) error {
		_, err := jose.Parse(base64.RawURLEncoding.EncodeToString(raw) + ".e30.AAAA")
		return err
	}
	d.object(d.Header, check, "alg", `"alg":"ES256"`)
}

func (d *DecodedJWT) claims() {
	check := func(raw []byte) error {
		_, err := jose.ParseClaims(raw)
		return err
	}
	d.object(d.Claims, check, "exp", `"exp":1`)
}

// object records every problem in a JSON object. The check function stops at the first problem, so
// a failing object is checked again one member at a time.
//
// The last two arguments are the name of a required member and a valid example of it, such as
// `"alg":"ES256"`. The example is added to each other member so that it can pass on its own.
func (d *DecodedJWT) object(raw []byte, check func([]byte) error, must, good string) {
	if raw == nil {
		return
	}
	whole := check(raw)
	if whole == nil {
		return
	}
	found, seen := len(d.Problems), false
	_ = members(raw, func(name string, member []byte) {
		one := "{" + string(member) + "}"
		if name == must {
			seen = true
		} else {
			one = "{" + good + "," + string(member) + "}"
		}
		if err := check([]byte(one)); err != nil {
			d.problem(shorten(err))
		}
	})
	if err := check([]byte("{}")); !seen && jsontext.Value(raw).Kind() == '{' && err != nil {
		d.problem(shorten(err))
	}
	if len(d.Problems) == found { // no single member is at fault: raw is not an object or has a duplicate name
		d.problem(shorten(whole))
	}
}

// members calls visit for each member of an object, including duplicates.
func members(raw []byte, visit func(name string, member []byte)) error {
	dec := jsontext.NewDecoder(bytes.NewReader(raw), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	if t, err := dec.ReadToken(); err != nil || t.Kind() != '{' {
		return errors.New("not an object")
	}
	for dec.PeekKind() == '"' {
		name, err := dec.ReadValue()
		if err != nil {
			return err
		}
		member := append(name.Clone(), ':')
		plain, err := jsontext.AppendUnquote(nil, name)
		if err != nil {
			plain = name.Clone()
		}
		value, err := dec.ReadValue()
		if err != nil {
			return err
		}
		visit(string(plain), append(member, value...))
	}
	return nil
}

// shorten returns err's message without the prefix that all problems share.
func shorten(err error) string {
	text := err.Error()
	for _, prefix := range []string{jose.ErrMalformed.Error() + ": ", jose.ErrClaims.Error() + ": "} {
		text = strings.TrimPrefix(text, prefix)
	}
	return text
}
