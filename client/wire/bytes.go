package wire

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"log/slog"

	"github.com/go-json-experiment/json/jsontext"
)

// Bytes is caller-supplied binary data (input, plaintext, associated data), encoded as standard
// base64. An absent field and null are unset, while "" is present and empty: it is valid to sign or
// encrypt empty input, but not to omit the field.
//
// Invalid base64 does not fail the whole message. [Bytes.Value] returns the error instead, so that
// one bad batch item does not affect the others.
type Bytes struct {
	_ [0]func() // makes == a compile error, because secrets must be compared in constant time
	// value returns the decoded bytes. The function is nil if the JSON field was absent.
	//
	// Using a function keeps fmt from printing the bytes. When a Bytes is in an unexported field,
	// fmt skips the redacting methods and could print a slice, even behind a pointer. For a
	// function, fmt prints only an address.
	value func() ([]byte, error)
}

// BytesOf wraps b without copying; nil counts as present and empty.
func BytesOf(b []byte) Bytes {
	return Bytes{value: func() ([]byte, error) { return b, nil }}
}

// IsSet reports whether the field was present.
func (b Bytes) IsSet() bool { return b.value != nil }

// IsZero reports whether the field was absent, for omitzero.
func (b Bytes) IsZero() bool { return b.value == nil }

// Value returns the bytes (empty if absent) without copying them. For invalid input it returns a
// base64.CorruptInputError, which reveals only the position.
func (b Bytes) Value() ([]byte, error) {
	if b.value == nil {
		return nil, nil
	}
	return b.value()
}

// UnmarshalJSON accepts a string or null, and returns [ErrWantBase64] otherwise. It expects the
// standard padded alphabet and, like encoding/base64, skips line breaks (RFC 4648 section 3.3).
func (b *Bytes) UnmarshalJSON(raw []byte) error {
	switch jsontext.Value(raw).Kind() {
	case 'n':
		*b = Bytes{}
		return nil
	case '"':
	default:
		return ErrWantBase64
	}
	text := raw
	if bytes.IndexByte(raw, '\\') < 0 && len(raw) >= 2 {
		text = raw[1 : len(raw)-1] // without escapes, just strip the quotes; this avoids copying a large input
	} else {
		var err error
		if text, err = jsontext.AppendUnquote(nil, raw); err != nil {
			return ErrWantBase64
		}
	}
	decoded := make([]byte, base64.StdEncoding.DecodedLen(len(text)))
	n, err := base64.StdEncoding.Decode(decoded, text)
	if err != nil {
		b.value = func() ([]byte, error) { return nil, err }
		return nil
	}
	*b = BytesOf(decoded[:n])
	return nil
}

// MarshalJSONTo writes a base64 string, or "" for an absent value. It fails if b was decoded from
// invalid base64, and returns [ErrNotForLogs] if encoding/json calls it.
func (b Bytes) MarshalJSONTo(enc *jsontext.Encoder) error {
	if calledByEncodingJSON(enc) {
		return ErrNotForLogs
	}

	raw, err := b.Value()
	if err != nil {
		return err
	}
	text := append(enc.AvailableBuffer(), '"')
	text = base64.StdEncoding.AppendEncode(text, raw)
	return enc.WriteValue(append(text, '"'))
}

// MarshalJSON returns [ErrNotForLogs].
func (b Bytes) MarshalJSON() ([]byte, error) { return nil, ErrNotForLogs }

// MarshalText returns [ErrNotForLogs].
func (b Bytes) MarshalText() ([]byte, error) { return nil, ErrNotForLogs }

// String returns a placeholder that reveals only whether the value is present.
func (b Bytes) String() string {
	if b.value == nil {
		return "[absent]"
	}
	return Redacted
}

// GoString returns the same placeholder as String.
func (b Bytes) GoString() string { return b.String() }

// Format writes the same placeholder as String, for every verb.
func (b Bytes) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, b.String()) }

// LogValue returns the same placeholder as String.
func (b Bytes) LogValue() slog.Value { return slog.StringValue(b.String()) }
