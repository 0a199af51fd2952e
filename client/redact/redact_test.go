package redact

import (
	"encoding/gob"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"reflect"
	"strings"
	"testing"

	jsonv2 "github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/test/harness/secrettest"
)

// password keeps its value in an exported field, so any formatter or encoder that bypassed Secret
// would show it.
type password struct {
	Secret
	Value string
}

func TestSecretIsNotPrinted(t *testing.T) {
	t.Parallel()
	p := password{Value: "hunter2"}
	if p.String() != Text || p.GoString() != Text {
		t.Errorf("String = %q, GoString = %q, want %q", p.String(), p.GoString(), Text)
	}
	for _, v := range []any{p, &p} {
		secrettest.CheckHidden(t, v, p.Value)
		for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d", "%20.3s"} {
			if got := fmt.Sprintf(verb, v); got != Text {
				t.Errorf("%T with %s = %q, want %q", v, verb, got, Text)
			}
		}
		var out strings.Builder
		slog.New(slog.NewJSONHandler(&out, nil)).Info("login", "password", v)
		slog.New(slog.NewTextHandler(&out, nil)).Info("login", "password", v)
		if got := out.String(); strings.Count(got, Text) != 2 || strings.Contains(got, p.Value) {
			t.Errorf("%T was logged as %s", v, got)
		}
	}
}

func TestSecretIsNotEncoded(t *testing.T) {
	t.Parallel()
	type login struct{ Password password }
	p := password{Value: "hunter2"}
	for _, v := range []any{p, &p, login{p}} {
		for name, encode := range map[string]func(any) error{
			"json":    json.NewEncoder(io.Discard).Encode,
			"json/v2": func(v any) error { return jsonv2.MarshalWrite(io.Discard, v) },
			"xml":     xml.NewEncoder(io.Discard).Encode,
			"gob":     gob.NewEncoder(io.Discard).Encode,
		} {
			if err := encode(v); !errors.Is(err, ErrEncode) {
				t.Errorf("encoding %T as %s: got %v, want ErrEncode", v, name, err)
			}
		}
	}
}

func TestSecretIsNotComparable(t *testing.T) {
	t.Parallel()
	if reflect.TypeFor[password]().Comparable() {
		t.Error("a struct that embeds Secret can be compared with ==")
	}
}
