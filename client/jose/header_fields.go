package jose

import (
	"crypto/sha1"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/rawjson"
)

// maxSignedHeader limits the JSON of a header with a caller's fields, in bytes. It has room for a certificate chain.
const maxSignedHeader = 8 << 10

var errHeaderTooLong = errors.New("must be at most 8 KiB, including any certificates")

// CertificateField returns the function that derives a header field from a certificate chain in DER (RFC 7515,
// sections 4.1.6 to 4.1.8), or nil for any other name. The function returns JSON, and needs at least one certificate.
func CertificateField(name string) func(chain [][]byte) []byte {
	switch name {
	case "x5t":
		return func(chain [][]byte) []byte {
			sum := sha1.Sum(chain[0])
			return rawjson.AppendText(nil, b64.EncodeToString(sum[:]))
		}
	case "x5t#S256":
		return func(chain [][]byte) []byte {
			sum := sha256.Sum256(chain[0])
			return rawjson.AppendText(nil, b64.EncodeToString(sum[:]))
		}
	case "x5c":
		return encodeChain
	}
	return nil
}

// encodeChain returns the value of an x5c field.
func encodeChain(chain [][]byte) []byte {
	value, _ := json.Marshal(chain) // can't fail, because bytes are written in base64
	return value
}

// CheckHeaderName decides whether someone other than the signer may set a header field. It ignores case, as some
// parsers do. The error continues a sentence that names the field.
func CheckHeaderName(name string) error {
	unprintable := func(r rune) bool { return r <= ' ' || r > '~' }
	if name == "" || len(name) > rawjson.MaxName || strings.ContainsFunc(name, unprintable) {
		return errors.New("must be 1 to 256 characters of printable ASCII without spaces")
	}

	switch strings.ToLower(name) {
	case "alg", "kid":
		return errors.New("can't be set, because it comes from the signing key version")
	case "crit", "b64", "enc", "zip":
		return errors.New("isn't allowed, because it changes how a verifier reads the token")
	case "jwk", "jku", "x5u":
		return errors.New("isn't allowed, because it would tell a verifier which key to trust")
	case "x5t", "x5t#s256", "x5c":
		if CertificateField(name) == nil {
			return errors.New("differs in case from x5t, x5t#S256 or x5c")
		}
	}
	return nil
}

// HeaderFields are the fields that a caller adds to the header of a JWT that a transit key signs. The zero value adds
// none.
type HeaderFields struct {
	typ    *string // nil for the default
	cty    string
	others []headerField
}

type headerField struct {
	name  string
	value []byte // JSON, or nil if the certificate supplies it
}

// ParseHeaderFields reads a JSON object of header fields, and rejects those that would change how the token is
// verified. The error continues a sentence that names the object.
func ParseHeaderFields(object []byte) (HeaderFields, error) {
	if len(object) > maxSignedHeader {
		return HeaderFields{}, errHeaderTooLong
	}

	var fields HeaderFields
	seen := map[string]bool{}
	valid, err := readObject(object, maxHeaderDepth, func(rawName []byte, value jsontext.Value) error {
		name := string(rawName)
		folded := strings.ToLower(name)
		err := fields.add(name, value)
		if err == nil && seen[folded] {
			err = errors.New("appears twice, ignoring case")
		}
		if err != nil {
			return fmt.Errorf("has the field %.32q, which %w", name, err)
		}

		seen[folded] = true
		return nil
	})
	if !valid {
		err = errors.New("must be one JSON object in UTF-8, at most 8 levels deep, with no duplicate names")
	}
	return fields, err
}

// add checks one field, and keeps a copy of it.
func (f *HeaderFields) add(name string, value jsontext.Value) error {
	if err := CheckHeaderName(name); err != nil {
		return err
	}

	switch folded := strings.ToLower(name); {
	case folded == "typ" || folded == "cty":
		return f.setMediaType(name, value)
	case CertificateField(name) == nil:
		f.others = append(f.others, headerField{name: name, value: slices.Clone(value)})
	case value.Kind() == 't':
		f.others = append(f.others, headerField{name: name})
	default: // a caller's own value would name the wrong key after a rotation
		return errors.New("must be true, without quotes, to take its value from the key's certificate")
	}
	return nil
}

// setMediaType sets typ or cty. Null and the empty string omit the field.
func (f *HeaderFields) setMediaType(name string, value jsontext.Value) error {
	if value.Kind() == 'n' {
		value = jsontext.Value(`""`)
	}
	text, err := nameMember(name, value)
	if err != nil {
		return errors.New("must be a string of at most 256 bytes, without control characters")
	}

	switch name {
	case "typ":
		f.typ = &text
	case "cty":
		f.cty = text
	default:
		return errors.New("must be written in lowercase")
	}
	return nil
}

// Protected returns the header of a JWT: alg, cty, kid, and typ, followed by the other fields in their given order.
// chain is the signing version's certificates in DER, leaf first. The error continues a sentence that names the header.
func (f HeaderFields) Protected(alg Alg, kid string, chain [][]byte) (Protected, error) {
	typ := "JWT"
	if f.typ != nil {
		typ = *f.typ
	}
	header := NewProtected(alg, kid, typ, f.cty)
	if len(f.others) == 0 {
		return header, nil
	}

	parsed := *header.header
	raw := parsed.Raw[:len(parsed.Raw)-1] // reopens the object
	for _, field := range f.others {
		value := field.value
		if value == nil && len(chain) == 0 {
			return Protected{}, fmt.Errorf("asks for %s, but the signing version has no certificate", field.name)
		}
		if value == nil {
			value = CertificateField(field.name)(chain)
		}

		raw = rawjson.AppendText(append(raw, ','), field.name)
		raw = append(append(raw, ':'), value...)
	}
	parsed.Raw = append(raw, '}')

	if len(parsed.Raw) > maxSignedHeader {
		return Protected{}, errHeaderTooLong
	}
	return Protected{encoded: append(b64.AppendEncode(nil, parsed.Raw), '.'), header: &parsed}, nil
}
