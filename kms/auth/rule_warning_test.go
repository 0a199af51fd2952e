package auth_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/policy"
)

func TestAWarningOfARuleRepeatsNoDamagedShare(t *testing.T) {
	t.Parallel()
	var warnings []string
	share := "A" + strings.Repeat("bC", 31) // one character short
	auth.WarnOfRules(&warnings, `path "a/`+share+`" { policy = "read" }`, func(string, policy.Capability) string { return "%q" })
	if len(warnings) != 1 || warnings[0] != `"a/[redacted]"` {
		t.Errorf("got %q", warnings)
	}
}
