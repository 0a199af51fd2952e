// Package redact keeps secrets out of logs, errors and encoded output. The server and the SDK
// both use it; it is not part of the SDK's stable API.
package redact

import (
	"errors"
	"fmt"
	"log/slog"
)

// Text is printed in place of a secret.
const Text = "[redacted]"

// ErrEncode is returned by every attempt to encode a secret as JSON, text or binary.
var ErrEncode = errors.New("secret values can't be serialized")

// Secret is embedded as the first field of every struct that holds a secret. The struct then prints
// as [Text] under fmt and slog, refuses to be encoded, and cannot be compared with ==.
//
// There is one gap: fmt does not call these methods on an unexported field. It prints that field's
// contents instead. So keep the secret value behind a pointer, which prints as an address. Keeping
// it in a closure is safer still: fmt never prints captured variables, but it does dereference a
// pointer that is formatted with the wrong verb, such as %s.
type Secret struct{ _ [0]func() }

func (Secret) String() string                 { return Text }
func (Secret) GoString() string               { return Text }
func (Secret) Format(f fmt.State, _ rune)     { _, _ = f.Write([]byte(Text)) }
func (Secret) LogValue() slog.Value           { return slog.StringValue(Text) }
func (Secret) MarshalJSON() ([]byte, error)   { return nil, ErrEncode }
func (Secret) MarshalText() ([]byte, error)   { return nil, ErrEncode }
func (Secret) MarshalBinary() ([]byte, error) { return nil, ErrEncode }
