package wire

import (
	"math"
	"strconv"

	"github.com/go-json-experiment/json/jsontext"
)

// Float is a finite number that decodes from a JSON number or a string containing one. Null and ""
// are the same as an absent field.
type Float struct {
	Value float64
	Set   bool
}

// FloatOf returns a Float that is set to f.
func FloatOf(f float64) Float { return Float{Value: f, Set: true} }

// IsZero reports whether the field was absent, for omitzero.
func (f Float) IsZero() bool { return !f.Set }

// UnmarshalJSON returns [ErrWantNumber] for unsupported forms and numbers that overflow a float64.
func (f *Float) UnmarshalJSON(raw []byte) error {
	text, kind, err := scalar(raw)
	if err != nil || (kind != '0' && kind != '"' && kind != 'n') {
		return ErrWantNumber
	}
	*f = Float{}
	if kind == 'n' || text == "" {
		return nil
	}
	v, err := ParseFloat(text)
	if err != nil {
		return err
	}
	*f = Float{Value: v, Set: true}
	return nil
}

// MarshalJSON writes a JSON number. It writes null if f is unset, infinite or NaN.
func (f Float) MarshalJSON() ([]byte, error) {
	if !f.Set || math.IsInf(f.Value, 0) || math.IsNaN(f.Value) {
		return []byte("null"), nil
	}
	return strconv.AppendFloat(nil, f.Value, 'g', -1, 64), nil
}

// ParseFloat parses a JSON number (RFC 8259 section 6). It returns [ErrWantNumber] for any other
// text, including a "+" sign, leading zeros, "inf" and hexadecimal.
func ParseFloat(text string) (float64, error) {
	v := jsontext.Value(text)
	if c := text[:min(1, len(text))]; c == "" || c != "-" && (c < "0" || c > "9") || !v.IsValid() {
		return 0, ErrWantNumber
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return 0, ErrWantNumber // the number has trailing space or is out of range
	}
	return f, nil
}
