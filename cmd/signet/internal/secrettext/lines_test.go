package secrettext

import (
	"strings"
	"testing"
)

func TestDamagedSharesAreNoticed(t *testing.T) {
	t.Parallel()
	share := strings.Repeat("01", 48)
	for text, want := range map[string]bool{
		"share 2: " + share[:20] + " " + share[21:]: true,
		"Unseal Key 3:":                                  true,
		"Bob: " + share[:90]:                             true,
		"Bob: AQ" + strings.Repeat("x", 50):              true,
		"root token: sgt.AQ" + strings.Repeat("x", 41):   false,
		"Give each share to a different person, such as": false,
	} {
		if got := (Line{Text: text}).LooksLikeShare(); got != want {
			t.Errorf("LooksLikeShare(%q) = %t, want %t", text, got, want)
		}
	}
}
