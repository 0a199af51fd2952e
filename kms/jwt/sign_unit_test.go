package jwt

import (
	"strings"
	"testing"
)

// Error messages do not echo a value that may be a misplaced secret.
func TestQuoteTargetHidesSecrets(t *testing.T) {
	t.Parallel()
	for value, shown := range map[string]bool{
		"api://orders": true, "orders:read": true, "https://api.example.com/a/long/path/of/it": true,
		"sgt.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA":                         false,
		"https://user:" + "secret-password@api.example.com":                       false,
		"https://api.example.com/?token=0123456789abcdef":                         false,
		"https://api.example.com/sgt.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA": false,
		"eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJ1c2VyOjEifQ.AAAA":                        false,
		"api://" + strings.Repeat("a", 200):                                       false,
	} {
		if got := QuoteTarget(value); strings.Contains(got, value) != shown {
			t.Errorf("%s is shown as %s", value, got)
		}
	}
	if got := QuoteTarget("api://\x1b[2J"); strings.Contains(got, "\x1b") {
		t.Errorf("%q moves the cursor", got)
	}
}
