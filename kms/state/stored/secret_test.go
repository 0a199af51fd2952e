package stored

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"
)

func TestSecretRedacts(t *testing.T) {
	t.Parallel()
	s := Secret("hunter2hunter2hunter2")
	c := struct{ TokenKey Secret }{s}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d"} {
		for _, v := range []any{s, c, &c} {
			if out := fmt.Sprintf(verb, v); strings.Contains(out, "hunter") || strings.Contains(out, "68756e") || strings.Contains(out, "104 117") {
				t.Errorf("%s of %T shows the secret: %s", verb, v, out)
			}
		}
	}
	if _, err := json.Marshal(c); err == nil {
		t.Error("a secret was written as JSON")
	}
	var log bytes.Buffer
	slog.New(slog.NewTextHandler(&log, nil)).Info("x", "s", s)
	if strings.Contains(log.String(), "hunter") {
		t.Error("slog shows the secret")
	}
}
