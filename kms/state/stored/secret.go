package stored

import (
	"fmt"
	"log/slog"

	"github.com/signet-kms/signet/client/redact"
)

// Secret is a cluster secret, such as a MAC key. It is redacted when printed and refuses text
// encodings. Only its msgpack encoding contains the bytes, and that is always sealed before it is
// written. Secret must encode as a byte string, so it cannot be a struct that embeds redact.Secret.
type Secret []byte

func (Secret) String() string { return redact.Text }

func (Secret) GoString() string { return redact.Text }

func (Secret) Format(f fmt.State, _ rune) { fmt.Fprint(f, redact.Text) }

func (Secret) LogValue() slog.Value { return slog.StringValue(redact.Text) }

func (Secret) MarshalJSON() ([]byte, error) { return nil, redact.ErrEncode }

func (Secret) MarshalText() ([]byte, error) { return nil, redact.ErrEncode }

func (Secret) UnmarshalJSON(_ []byte) error { return redact.ErrEncode }

func (Secret) UnmarshalText(_ []byte) error { return redact.ErrEncode }
