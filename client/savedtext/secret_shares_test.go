package savedtext

import (
	"strings"
	"testing"
)

func TestAShareIsNotDroppedAsALabel(t *testing.T) {
	t.Parallel()
	share := "AQ" + strings.Repeat("x", 62)
	for _, line := range []string{share + "\t" + share, share + "  " + share} {
		if got := Secret(line); got != line {
			t.Errorf("%q was shortened to %q", line, got)
		}
	}
}
