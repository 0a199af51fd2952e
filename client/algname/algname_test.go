package algname

import (
	"testing"

	"github.com/signet-kms/signet/scripts/wording"
)

func TestAdvice(t *testing.T) {
	t.Parallel()
	types, hashes := []string{"ecdsa-p256", "rsa-2048", "rsa-4096"}, []string{"sha2-256", "sha2-512"}
	for _, c := range []struct {
		word    string
		choices []string
		want    string
	}{
		{"ES256", types, "@here-called-ecdsa-p256"},
		{"ES256", hashes, "@here-called-sha2-256"},
		{"RSA_2048", types, "@here-called-rsa-2048"},
		{"rsa\u20112048\u200b", types, "@here-called-rsa-2048"},
		{"RS256", types, "@here-called-rsa-2048-or-rsa-4096"},
		{"SHA-512", hashes, "@here-called-sha2-512"},
		{"aes256-cmac", types, "@does-not-algorithm-want-one"},
		{"md5", hashes, "@want-one-of-sha2-256-sha2-512"},
		{"", hashes, "@want-one-of-sha2-256-sha2-512"},
	} {
		if advice := Advice(c.word, c.choices); !wording.Says(t, advice, c.want) {
			t.Errorf("%q: %q, want %q", c.word, advice, c.want)
		}
	}
}
