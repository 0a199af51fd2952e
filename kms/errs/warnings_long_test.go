package errs

import (
	"strings"
	"testing"
)

func TestLongWarningsAreShortened(t *testing.T) {
	t.Parallel()
	var w Warnings
	w.Warn(strings.Repeat("x", maxMessage+1))

	if size := len(w.Warned()[0]); size > 2<<10 {
		t.Errorf("the warning has %d bytes", size)
	}
}
