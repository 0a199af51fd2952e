package kms

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// During an upgrade a policy is stored in another form, which may be longer than nodes read.
func TestAPolicyThatIsWrittenDuringAnUpgrade(t *testing.T) {
	n := newNode(t)
	write := func(text string) (*Call, error) {
		c := n.rootCall("sys/policies/acl/p")
		older := *c.view.State
		older.Membership.Level = 1
		c.view = c.view.WithState(&older)
		return c, n.WritePolicy(t.Context(), c, "p", text)
	}
	if c, err := write(`path "a" { policy = "read" } # why`); err != nil || len(c.Asides) != 1 {
		t.Errorf("the comment was dropped: %v, with the warnings %q", err, c.Asides)
	}
	var long strings.Builder
	for i := range 800 {
		fmt.Fprintf(&long, "path \"transit/keys/tenant-%d\" { policy = \"write\" }\n", i)
	}
	if _, err := write(long.String()); !errors.Is(err, ErrClusterLevel) {
		t.Errorf("a policy that grows too long: %v", err)
	}
	if _, _, err := parsePolicies(n.currentView().State, []string{"p"}); err != nil {
		t.Errorf("the stored policy: %v", err)
	}
}
