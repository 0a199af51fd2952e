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
