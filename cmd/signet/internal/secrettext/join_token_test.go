package secrettext

import (
	"os"
	"path/filepath"
	"testing"
)

func TestReadJoinToken(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"\ufeff\"sgj1.a\"\r\n": "sgj1.a", "node id     n2\njoin token  sgj1.a\n": "sgj1.a", `{"data":{"join_token":"sgj1.a"}}`: "sgj1.a",
		"\n": "", "sgj1.a\nsgj1.b\n": "", `{"join_token":`: "",
	} {
		name := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadJoinToken(name); got != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}
