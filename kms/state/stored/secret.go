package stored

import (
	"fmt"
	"log/slog"

	"github.com/signet-kms/signet/client/redact"
)

// Secret is a cluster secret, such as a MAC key. It prints as a placeholder, and encoding it as
// text fails. Only its msgpack encoding contains the bytes, and that encoding is always encrypted
// before it is written. Secret cannot be a struct that embeds redact.Secret, because msgpack must
// encode it as a byte string.
type Secret []byte

func (Secret) String() string { return redact.Text }

func (Secret) GoString() string { return redact.Text }

func (Secret) Format(f fmt.State, _ rune) { fmt.Fprint(f, redact.Text) }

func (Secret) LogValue() slog.Value { return slog.StringValue(redact.Text) }

func (Secret) MarshalJSON() ([]byte, error) { return nil, redact.ErrEncode }

func (Secret) MarshalText() ([]byte, error) { return nil, redact.ErrEncode }

func (Secret) UnmarshalJSON(_ []byte) error { return redact.ErrEncode }

func (Secret) UnmarshalText(_ []byte) error { return redact.ErrEncode }
