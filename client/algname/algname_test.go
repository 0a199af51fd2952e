package algname

import (
	"strings"
	"testing"
)

func TestAdvice(t *testing.T) {
	t.Parallel()
	types, hashes := []string{"ecdsa-p256", "rsa-2048", "rsa-4096"}, []string{"sha2-256", "sha2-512"}
	for _, c := range []struct {
		word    string
		choices []string
		want    string
	}{
		{"ES256", types, "Signet calls that ecdsa-p256"},
		{"ES256", hashes, "Signet calls that sha2-256"},
		{"RSA_2048", types, "Signet calls that rsa-2048"},
		{"rsa\u20112048\u200b", types, "Signet calls that rsa-2048"},
		{"RS256", types, "Signet calls that rsa-2048 or rsa-4096"},
		{"SHA-512", hashes, "Signet calls that sha2-512"},
		{"aes256-cmac", types, "Signet doesn't support that algorithm; use one of ecdsa-p256, rsa-2048, rsa-4096"},
		{"md5", hashes, "use one of sha2-256, sha2-512"},
		{"", hashes, "use one of sha2-256, sha2-512"},
	} {
		if advice := Advice(c.word, c.choices); !strings.Contains(advice, c.want) {
			t.Errorf("%q: %q, want %q", c.word, advice, c.want)
		}
	}
}
