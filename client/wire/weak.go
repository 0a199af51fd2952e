package wire

import (
	"errors"
	"strconv"

	"github.com/go-json-experiment/json/jsontext"
)

// Decoding errors of Int, Bool and the other types that accept several JSON forms. The errors never
// quote the input, which may be a secret sent in the wrong field. The calling decoder adds the
// field name.
var (
	ErrWantInt      = errors.New("want a whole number, as a number or as text")
	ErrWantNumber   = errors.New("want a number, as a number or as text")
	ErrWantBool     = errors.New("want true or false")
	ErrWantDuration = errors.New(`want a duration: seconds, or text such as "90s", "720h" or "30d"`)
	ErrWantText     = errors.New("want text")
	ErrWantList     = errors.New("want a list of strings or a comma-separated string")
	ErrWantArray    = errors.New(`want a list of strings, such as ["a", "b"]`)
	ErrWantMap      = errors.New("want an object with string values, or name=value pairs with each name only once")
	ErrWantBase64   = errors.New("want base64 text")
)

// Int is an integer that decodes from a JSON number or a decimal string. A "+" sign, leading zeros,
// a fraction or an exponent is rejected, because clients disagree on their meaning.
//
// Null and "" decode like an absent field: Set is false and Value is 0. Endpoints on which null or
// "" resets a setting must therefore inspect the raw JSON.
type Int struct {
	Value int64
	Set   bool
}

// IntOf returns an Int that is set to n.
func IntOf(n int) Int { return Int{Value: int64(n), Set: true} }

// IsZero reports whether the field was absent, for omitzero.
func (i Int) IsZero() bool { return !i.Set }

// UnmarshalJSON returns [ErrWantInt] unless the value is a 64-bit integer.
func (i *Int) UnmarshalJSON(raw []byte) error {
	text, kind, err := scalar(raw)
	if err != nil || (kind != '0' && kind != '"' && kind != 'n') {
		return ErrWantInt
	}
	*i = Int{}
	if kind == 'n' || text == "" {
		return nil
	}
	n, err := ParseInt(text)
	if err != nil {
		return err
	}
	*i = Int{Value: n, Set: true}
	return nil
}

// MarshalJSON writes a number, or null for an absent value.
func (i Int) MarshalJSON() ([]byte, error) {
	if !i.Set {
		return []byte("null"), nil
	}
	return strconv.AppendInt(nil, i.Value, 10), nil
}

// Bool is a boolean that decodes from true, false, 1, 0 or any string that [ParseBool]
// accepts ("true", "False", "1", …). Null and "" are the same as an absent field.
type Bool struct {
	Value bool
	Set   bool
}

// BoolOf returns a Bool that is set to b.
func BoolOf(b bool) Bool { return Bool{Value: b, Set: true} }

// IsZero reports whether the field was absent, for omitzero.
func (b Bool) IsZero() bool { return !b.Set }

// Or returns the value, or def if the field was absent.
func (b Bool) Or(def bool) bool {
	if b.Set {
		return b.Value
	}
	return def
}

// UnmarshalJSON returns [ErrWantBool] for unsupported forms.
func (b *Bool) UnmarshalJSON(raw []byte) error {
	text, kind, err := scalar(raw)
	if err != nil || (kind == '0' && text != "0" && text != "1") {
		return ErrWantBool
	}
	*b = Bool{}
	if kind == 'n' || text == "" {
		return nil
	}
	v, err := ParseBool(text)
	if err != nil {
		return err
	}
	*b = Bool{Value: v, Set: true}
	return nil
}

// MarshalJSON writes true or false, or null for an absent value.
func (b Bool) MarshalJSON() ([]byte, error) {
	if !b.Set {
		return []byte("null"), nil
	}
	return strconv.AppendBool(nil, b.Value), nil
}

// scalar returns the text and kind of a JSON string, number, true, false or null. The kinds are
// '"', '0', 't', 'f' and 'n' respectively. The text of null is empty.
func scalar(raw []byte) (string, jsontext.Kind, error) {
	v := jsontext.Value(raw)
	switch kind := v.Kind(); kind {
	case '"':
		text, err := jsontext.AppendUnquote(nil, raw)
		return string(text), kind, err
	case '0', 't', 'f':
		return string(raw), kind, nil
	case 'n':
		return "", kind, nil
	default:
		return "", kind, ErrWantText
	}
}

// wholeNumber reads canonical decimal text: no "+", no leading zeros, no "-0".
func wholeNumber(text string) (int64, bool) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || strconv.FormatInt(n, 10) != text {
		return 0, false
	}
	return n, true
}
