package wire

import (
	"errors"
	"fmt"
	"io"
	"log/slog"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	jsonv1 "github.com/go-json-experiment/json/v1"
)

// Redacted is printed in place of a [Secret].
const Redacted = "[redacted]"

// ErrNotForLogs is returned when a [Secret] or [Bytes] is encoded with encoding/json or as text.
var ErrNotForLogs = errors.New("this value contains a secret, so it can be encoded only as part of an API request or response")

// Secret holds a token or an unseal share, which may be sent in a message but never printed or
// logged. In JSON, null is the same as an absent field, but "" counts as present.
//
// Secret and [Bytes] do not embed redact.Secret, because that would add an exported field to their
// stable API.
type Secret struct {
	_ [0]func() // makes == a compile error, because secrets must be compared in constant time
	// text is a pointer so that fmt prints only an address. A plain string could leak: fmt does not
	// call the redacting methods of a Secret held in an unexported field.
	text *string
}

// SecretOf wraps text.
func SecretOf(text string) Secret { return Secret{text: &text} }

// Reveal returns the secret, or "" if it is absent. The caller must take care not to leak it.
func (s Secret) Reveal() string {
	if s.text == nil {
		return ""
	}
	return *s.text
}

// IsZero reports whether the field was absent, for omitzero.
func (s Secret) IsZero() bool { return s.text == nil }

// UnmarshalJSON accepts a string or null, and returns [ErrWantText] otherwise.
func (s *Secret) UnmarshalJSON(raw []byte) error {
	switch jsontext.Value(raw).Kind() {
	case 'n':
		*s = Secret{}
		return nil
	case '"':
		text, err := jsontext.AppendUnquote(nil, raw)
		if err != nil {
			return ErrWantText
		}
		*s = SecretOf(string(text))
		return nil
	default:
		return ErrWantText
	}
}

// MarshalJSONTo writes the unredacted secret. It is the method used to encode wire messages. It returns
// [ErrNotForLogs] if encoding/json calls it.
func (s Secret) MarshalJSONTo(enc *jsontext.Encoder) error {
	if calledByEncodingJSON(enc) {
		return ErrNotForLogs
	}

	return enc.WriteToken(jsontext.String(s.Reveal()))
}

// calledByEncodingJSON reports whether enc belongs to encoding/json, which loggers use.
//
// Since Go 1.27, encoding/json is built on json/v2, and prefers MarshalJSONTo to MarshalJSON. It sets the options
// for its legacy behavior, which a direct call of json/v2 leaves unset.
func calledByEncodingJSON(enc *jsontext.Encoder) bool {
	legacy, _ := json.GetOption(enc.Options(), jsonv1.CallMethodsWithLegacySemantics)
	return legacy
}

// MarshalJSON returns [ErrNotForLogs].
func (s Secret) MarshalJSON() ([]byte, error) { return nil, ErrNotForLogs }

// MarshalText returns [ErrNotForLogs].
func (s Secret) MarshalText() ([]byte, error) { return nil, ErrNotForLogs }

// String returns [Redacted].
func (s Secret) String() string { return Redacted }

// GoString returns [Redacted].
func (s Secret) GoString() string { return Redacted }

// Format writes [Redacted] for every verb.
func (s Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, Redacted) }

// LogValue returns [Redacted].
func (s Secret) LogValue() slog.Value { return slog.StringValue(Redacted) }
