// Package secrettest checks that no formatter, logger, or logger's encoder reveals a secret. Only tests import it.
package secrettest

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
)

// CheckHidden fails the test if fmt, encoding/json, slog, or hclog writes secret when it is given value. It also
// tries the value inside a struct, a slice, and a map, because loggers treat those differently.
func CheckHidden(t testing.TB, value any, secret string) {
	t.Helper()

	for _, verb := range []string{"%s", "%q", "%x", "%d"} {
		if output := fmt.Sprintf(verb, value); reveals(output, []byte(secret)) {
			t.Errorf("the verb %s reveals the secret of a %T: %s", verb, value, output)
		}
	}

	placements := map[string]any{
		"alone":       value,
		"in a struct": struct{ Field any }{value},
		"in a slice":  []any{value},
		"in a map":    map[string]any{"key": value},
	}
	for placement, placed := range placements {
		for name, write := range writers() {
			var output strings.Builder
			write(&output, placed)

			if reveals(output.String(), []byte(secret)) {
				t.Errorf("%s reveals the secret of a %T %s: %s", name, value, placement, output.String())
			}
		}
	}
}

// writers returns the ways in which a value can reach a log, by name.
func writers() map[string]func(io.Writer, any) {
	return map[string]func(io.Writer, any){
		"fmt": func(w io.Writer, value any) {
			_, _ = fmt.Fprintf(w, "%v %+[1]v %#[1]v", value)
		},
		"encoding/json": func(w io.Writer, value any) {
			encoded, err := json.Marshal(value)
			_, _ = fmt.Fprint(w, string(encoded), err)
		},
		"slog's text format": func(w io.Writer, value any) {
			slog.New(slog.NewTextHandler(w, nil)).Info("test", "value", value)
		},
		"slog's JSON format": func(w io.Writer, value any) {
			slog.New(slog.NewJSONHandler(w, nil)).Info("test", "value", value)
		},
		"hclog's text format": func(w io.Writer, value any) {
			hclog.New(&hclog.LoggerOptions{Output: w}).Info("test", "value", value)
		},
		"hclog's JSON format": func(w io.Writer, value any) {
			hclog.New(&hclog.LoggerOptions{Output: w, JSONFormat: true}).Info("test", "value", value)
		},
	}
}

// reveals reports whether output contains secret as text, base64, hex, or a list of decimal bytes.
func reveals(output string, secret []byte) bool {
	decimal := strings.Trim(fmt.Sprint(secret), "[]")
	forms := []string{
		string(secret),
		base64.RawStdEncoding.EncodeToString(secret),
		hex.EncodeToString(secret),
		decimal,
		strings.ReplaceAll(decimal, " ", ","),
		strings.ReplaceAll(decimal, " ", ", "),
	}

	for _, form := range forms {
		if strings.Contains(output, form) {
			return true
		}
	}
	return false
}
