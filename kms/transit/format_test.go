package transit

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
)

func TestResultFormat(t *testing.T) {
	t.Parallel()
	if got := formatResult(3, []byte{0xfb, 0xff}, false); got != "vault:v3:+/8=" {
		t.Error(got)
	}
	if got := formatResult(3, []byte{0xfb, 0xff}, true); got != "vault:v3:-_8" {
		t.Error(got)
	}
	for name, text := range map[string]string{
		"empty": "", "no prefix": "abc", "vault alone": "vault:", "two fields": "vault:v1", "four fields": "vault:v1:aa:aa",
		"no number": "vault:v:AAAA", "zero": "vault:v0:AAAA", "leading zero": "vault:v01:AAAA", "plus": "vault:v+1:AAAA",
		"minus": "vault:v-1:AAAA", "huge": "vault:v99999999999:AAAA", "space": "vault:v1: AAAA", "case": "Vault:v1:AAAA",
		"base64url in asn1": "vault:v1:-_8=", "no padding": "vault:v1:AA", "trailing bits": "vault:v1:AB==", "line break": "vault:v1:AA\nAA",
	} {
		if _, _, err := parseResult(text, false, errs.BadSignature); !errors.Is(err, errs.BadSignature) {
			t.Errorf("%s: %v, want errs.BadSignature", name, err)
		}
	}
	for _, text := range []string{"vault:v1:AAAA\n", " vault:v1:AAAA\r\n", "\tvault:v1:AAAA "} {
		if n, raw, err := parseResult(text, false, errs.BadSignature); err != nil || n != 1 || len(raw) != 3 {
			t.Errorf("%q: %d %x %v", text, n, raw, err)
		}
	}
	for name, text := range map[string]string{"padding": "vault:v1:AA==", "standard alphabet": "vault:v1:+/8", "trailing bits": "vault:v1:AB"} {
		if _, _, err := parseResult(text, true, errs.BadSignature); !errors.Is(err, errs.BadSignature) {
			t.Errorf("jws, %s: %v, want errs.BadSignature", name, err)
		}
	}
}

func FuzzParseResult(f *testing.F) {
	f.Add("vault:v1:AAAA", false)
	f.Add("vault:v12:-_8", true)
	f.Fuzz(func(t *testing.T, text string, jws bool) {
		version, raw, err := parseResult(text, jws, errs.BadCiphertext)
		if err == nil && formatResult(version, raw, jws) != strings.Trim(text, " \t\r\n") {
			t.Fatalf("%q parsed but is not the canonical encoding", text)
		}
	})
}
