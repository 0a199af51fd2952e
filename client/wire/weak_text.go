package wire

import "github.com/go-json-experiment/json/jsontext"

// String is a string that also decodes from a number or a boolean, which Vault clients send for
// fields such as salt_length. Null is the same as an absent field; "" counts as present.
type String struct {
	Value string
	Set   bool
}

// StringOf returns a String that is set to s.
func StringOf(s string) String { return String{Value: s, Set: true} }

// IsZero reports whether the field was absent, for omitzero.
func (s String) IsZero() bool { return !s.Set }

// UnmarshalJSON returns [ErrWantText] for a list or an object.
func (s *String) UnmarshalJSON(raw []byte) error {
	text, kind, err := scalar(raw)
	if err != nil {
		return ErrWantText
	}
	*s = String{Value: text, Set: kind != 'n'}
	return nil
}

// MarshalJSON writes a JSON string, or null for an absent value.
func (s String) MarshalJSON() ([]byte, error) {
	if !s.Set {
		return []byte("null"), nil
	}
	return jsontext.AppendQuote(nil, s.Value)
}
