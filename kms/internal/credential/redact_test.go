package credential

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestTokenRedacts(t *testing.T) {
	t.Parallel()
	tok := TokenOf("sgt.hunter2")
	outer := struct{ hidden, Shown Token }{tok, tok}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d", "%c", "%U"} {
		for _, v := range []any{tok, &tok, outer, &outer} {
			if out := fmt.Sprintf(verb, v); strings.Contains(out, "hunter2") || strings.Contains(out, "68756e74") {
				t.Errorf("%s of %T shows the token: %s", verb, v, out)
			}
		}
	}
	if _, err := json.Marshal(tok); err == nil {
		t.Error("a token was written as JSON")
	}
}
