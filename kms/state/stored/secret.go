package stored

import (
	"fmt"
	"log/slog"
	"reflect"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/signet-kms/signet/client/redact"
)

// Secret is a cluster secret, such as a MAC key. It prints as a placeholder, and encoding it as
// text fails. Only its msgpack encoding contains the bytes, and that encoding is always encrypted
// before it is written. Secret is a slice, rather than a struct that embeds redact.Secret, so that
// msgpack omits an empty one.
//
// Keep a Secret only in exported fields, because fmt doesn't call the methods of an unexported field.
type Secret []secretByte

// secretByte redacts itself too, because hclog ignores the methods of a slice and prints its elements.
type secretByte byte

func (secretByte) Format(f fmt.State, _ rune) { fmt.Fprint(f, redact.Text) }

// SecretOf returns a copy of b as a Secret. The result is nil if b is nil.
func SecretOf(b []byte) Secret {
	if b == nil {
		return nil
	}

	s := make(Secret, len(b))
	copy(s.Reveal(), b)
	return s
}

// Reveal returns the bytes without copying them. The caller must take care not to leak them.
func (s Secret) Reveal() []byte { return reflect.ValueOf(s).Bytes() }

// CodecEncodeSelf writes the secret as a msgpack byte string.
func (s Secret) CodecEncodeSelf(enc *codec.Encoder) { enc.MustEncode(s.Reveal()) }

// CodecDecodeSelf reads a msgpack byte string.
func (s *Secret) CodecDecodeSelf(dec *codec.Decoder) {
	var b []byte
	dec.MustDecode(&b)
	*s = SecretOf(b)
	clear(b)
}

func (Secret) String() string { return redact.Text }

func (Secret) GoString() string { return redact.Text }

func (Secret) Format(f fmt.State, _ rune) { fmt.Fprint(f, redact.Text) }

func (Secret) LogValue() slog.Value { return slog.StringValue(redact.Text) }

func (Secret) MarshalJSON() ([]byte, error) { return nil, redact.ErrEncode }

func (Secret) MarshalText() ([]byte, error) { return nil, redact.ErrEncode }

func (Secret) UnmarshalJSON(_ []byte) error { return redact.ErrEncode }

func (Secret) UnmarshalText(_ []byte) error { return redact.ErrEncode }
