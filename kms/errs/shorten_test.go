package errs

import (
	"strings"
	"testing"
)

func TestShorten(t *testing.T) {
	t.Parallel()
	longest := strings.Repeat("x", maxMessage)
	if Shorten(longest) != longest {
		t.Error("a message within the limit was changed")
	}

	got := Shorten("no key " + strings.Repeat("€", 10_000) + " exists")
	kept := strings.Repeat("€", 168)
	want := "no key " + kept + "[28992 bytes omitted]" + kept + " exists"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
