package wire

import (
	"bytes"
	"errors"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// ErrWantBoundClaims is returned when [BoundClaims] cannot be decoded.
var ErrWantBoundClaims = errors.New(`want an object, or its JSON as a string, such as {"repository": "acme/shop", "ref": ["refs/heads/main"]}`)

// BoundClaims maps the name of a claim, or a JSON pointer (RFC 6901), to the value that the claim must
// have, or to a list of accepted values.
//
// It decodes from the same forms as a [Map], but the values in an object keep their types. A number decodes to a
// jsontext.Value, which keeps all of its digits.
type BoundClaims map[string]any

// UnmarshalJSON returns [ErrWantBoundClaims] for unsupported forms and duplicate names.
func (b *BoundClaims) UnmarshalJSON(raw []byte) error {
	raw, ok := asObject(raw, plainPairs)
	exact := json.UnmarshalFromFunc(func(dec *jsontext.Decoder, to *any) error {
		if dec.PeekKind() != '0' {
			return errors.ErrUnsupported
		}
		number, err := dec.ReadValue()
		*to = number.Clone()
		return err
	})
	var claims map[string]any
	if !ok || json.Unmarshal(raw, &claims, json.WithUnmarshalers(exact)) != nil {
		return ErrWantBoundClaims
	}
	*b = claims
	return nil
}

// PublicKeys is a list of public keys, each in PEM or as a JWK or JWKS.
//
// It decodes like a [StringList], except that a string with a JSON object is one item despite its commas.
type PublicKeys []string

// UnmarshalJSON returns [ErrWantList] for unsupported forms.
func (k *PublicKeys) UnmarshalJSON(raw []byte) error {
	text, err := jsontext.AppendUnquote(nil, raw)
	if item := strings.TrimSpace(strings.TrimPrefix(string(text), "\ufeff")); err == nil && strings.HasPrefix(item, "{") {
		*k = PublicKeys{item}
		return nil
	}
	return (*StringList)(k).UnmarshalJSON(raw)
}

// Leeway is a [Duration] that may be negative.
type Leeway Duration

// IsZero reports whether the field was absent, for omitzero.
func (l Leeway) IsZero() bool { return !l.Set }

// MarshalJSON writes the form of a [Duration].
func (l Leeway) MarshalJSON() ([]byte, error) { return Duration(l).MarshalJSON() }

// UnmarshalJSON returns [ErrWantDuration] for unsupported forms.
func (l *Leeway) UnmarshalJSON(raw []byte) error {
	negative := bytes.HasPrefix(raw, []byte("-")) || bytes.HasPrefix(raw, []byte(`"-`))
	if negative {
		raw = bytes.Replace(raw, []byte("-"), nil, 1)
	}
	err := (*Duration)(l).UnmarshalJSON(raw)
	if negative {
		l.Value = -l.Value
	}
	return err
}
