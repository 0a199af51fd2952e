package operation

import (
	"slices"
	"testing"
)

func TestRowsAreCompleteAndUnique(t *testing.T) {
	t.Parallel()
	for _, op := range All() {
		if !slices.Contains([]Kind{Use, Login, Read, Change, Node}, op.Kind) || op.Words == "" {
			t.Errorf("%s needs a kind and words", op.Name)
		}
	}
	if len(byName) != len(table) {
		t.Errorf("the table has %d rows, but only %d names", len(table), len(byName))
	}
}

func TestNamed(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"transit/sign":         "transit/sign",
		"auth/cert/role/write": "auth/*/role/write",
		"auth/approle/tidy":    "auth/approle/tidy",
		"auth/cert/tidy":       "",
		"auth/token/login":     "",
		"auth/team/ci/login":   "",
		"auth/":                "",
		"":                     "",
	} {
		if op, ok := Named(name); op.Name != want || ok != (want != "") {
			t.Errorf("Named(%q) = %q, %t; want %q", name, op.Name, ok, want)
		}
	}
}

func TestFoundNothing(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, code, accessor string
		want                 bool
	}{
		{"transit/keys/read", "not_found", "a", true},
		{"transit/keys/read", "unsupported_path", "a", true},
		{"jwt/rotation/read", "issuer_not_found", "a", true},
		{"jwt/grants", "issuer_not_found", "a", true},
		{"auth/cert/role/read", "not_found", "a", true},
		{"transit/keys/read", "permission_denied", "a", false},
		{"transit/keys/rotate", "key_not_found", "a", false},
		{"transit/sign", "key_not_found", "a", false},
		{"jwt/authorize", "issuer_not_found", "a", false},
		{"auth/approle/login", "unsupported_path", "a", false},
		{"auth/approle/secret-id/lookup", "not_found", "a", false},
		{"sys/capabilities-accessor", "token_not_found", "a", false},
		{"auth/jwt/config/read", "unsupported_path", "", false},
		{"", "unsupported_path", "a", false},
	} {
		if FoundNothing(c.name, c.code, c.accessor) != c.want {
			t.Errorf("wrong result for %+v", c)
		}
	}
}
