package stored

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"

	jsonv2 "github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/test/harness/secrettest"
)

func TestSecretRedacts(t *testing.T) {
	t.Parallel()

	const text = "hunter2hunter2hunter2"
	secret := Secret(text)
	record := struct{ TokenKey Secret }{secret}
	for _, value := range []any{secret, &secret, []Secret{secret}, record, &record} {
		secrettest.CheckHidden(t, value, text)
	}

	if _, err := json.Marshal(record); !errors.Is(err, redact.ErrEncode) {
		t.Errorf("encoding/json returned %v, want ErrEncode", err)
	}
	if _, err := jsonv2.Marshal(record); !errors.Is(err, redact.ErrEncode) {
		t.Errorf("json/v2 returned %v, want ErrEncode", err)
	}
}

func TestSecretIsStoredAsBytes(t *testing.T) {
	t.Parallel()

	type record[T any] struct {
		Required T `codec:"r"`
		Optional T `codec:"o,omitempty"`
	}
	for _, content := range [][]byte{nil, {}, {0}, bytes.Repeat([]byte{0xff}, 70_000)} {
		want, err := msgpack.Encode(record[[]byte]{content, content})
		if err != nil {
			t.Fatal(err)
		}

		got, err := msgpack.Encode(record[Secret]{SecretOf(content), SecretOf(content)})
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("%d bytes are encoded as %.20x, want %.20x", len(content), got, want)
		}

		var decoded record[Secret]
		if err := msgpack.Decode(want, &decoded); err != nil {
			t.Fatalf("decode %d bytes: %v", len(content), err)
		}
		if !bytes.Equal(decoded.Required.Reveal(), content) {
			t.Errorf("%d bytes changed in a round trip", len(content))
		}
	}
}
