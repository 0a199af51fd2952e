package authtest

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/policy"
)

func TestAWarningOfARuleRepeatsNoDamagedShare(t *testing.T) {
	t.Parallel()
	share := "A" + strings.Repeat("bC", 31) // one character short
	warnings := auth.RuleWarnings(`path "a/`+share+`" { policy = "read" }`, func(string, policy.Capability) string { return "%q" })
	if len(warnings) != 1 || warnings[0] != `"a/[redacted]"` {
		t.Errorf("got %q", warnings)
	}
}
