package auth_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
)

// During an upgrade a policy is stored in another form, which may be longer than nodes read.
func TestAPolicyThatIsWrittenDuringAnUpgrade(t *testing.T) {
	n := kmstest.NewNode(t)
	write := func(text string) (*node.Call, error) {
		c := n.RootCall("sys/policies/acl/p")
		older := *c.View.State
		older.Membership.Level = 1
		c.View = c.View.WithState(&older)
		return c, n.Auth.WritePolicy(t.Context(), c, "p", text)
	}
	if c, err := write(`path "a" { policy = "read" } # why`); err != nil || len(c.MinorWarnings) != 1 {
		t.Errorf("the comment was dropped: %v, with the warnings %q", err, c.MinorWarnings)
	}
	var long strings.Builder
	for i := range 800 {
		fmt.Fprintf(&long, "path \"transit/keys/tenant-%d\" { policy = \"write\" }\n", i)
	}
	if _, err := write(long.String()); !errors.Is(err, errs.ClusterLevel) {
		t.Errorf("a policy that grows too long: %v", err)
	}
	if _, _, err := access.ParsePolicies(n.Core.Replica.View().State, []string{"p"}); err != nil {
		t.Errorf("the stored policy: %v", err)
	}
}
