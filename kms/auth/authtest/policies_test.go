package authtest

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

func TestPolicyNamesAreCanonicalized(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	for _, name := range []string{"ADMIN", "Admin", " admin", "admin "} {
		c := n.RootCall("sys/policies/acl/" + name)
		if err := n.Auth.WritePolicy(t.Context(), c, name, `path "a" { capabilities = ["read"] }`); !errors.Is(err, errs.BadPolicy) {
			t.Errorf("write %q: %v", name, err)
		}
		if _, err := n.Auth.ReadPolicy(c, name); !errors.Is(err, errs.BadPolicy) {
			t.Errorf("read %q: %v", name, err)
		}
		if err := n.Auth.DeletePolicy(t.Context(), c, name); !errors.Is(err, errs.BadPolicy) {
			t.Errorf("delete %q: %v", name, err)
		}
	}
}

// Checking a long draft policy needs permission to write policies.
func TestLongDraftPolicyCheckNeedsWritePermission(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	text := strings.Repeat(`path "secret/data/team" { capabilities = ["read"] }`+"\n", 400)
	if len(text) < 2*maxCheckedText {
		t.Fatal("the text is short")
	}
	call := func(rule string) *node.Call {
		acl, err := policy.Parse("p", rule)
		if err != nil {
			t.Fatal(err)
		}
		c := n.RootCall("sys/policies/check")
		c.Caller.Root, c.Caller.ACL = false, policy.Compile(acl)
		return c
	}
	const asks, writes = `path "sys/policies/check" { capabilities = ["update"] }` + "\n", `path "sys/policies/acl/*" { capabilities = ["update"] }`
	if _, err := n.Auth.CheckPolicyText(call(asks), text); !errors.Is(err, errs.BadRequest) {
		t.Errorf("a long text from an unprivileged caller: %v", err)
	}
	if _, err := n.Auth.CheckPolicyText(call(asks), text[:len(text)/4]); err != nil {
		t.Errorf("a short text from an unprivileged caller: %v", err)
	}
	if rules, err := n.Auth.CheckPolicyText(call(asks+writes), text); err != nil || rules == 0 {
		t.Errorf("a long text from a policy writer: %d, %v", rules, err)
	}
}

// During an upgrade, a policy is rewritten in the syntax that older nodes understand. The rewritten
// text can exceed the size limit.
func TestAPolicyThatIsWrittenDuringAnUpgrade(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	write := func(text string) (*node.Call, error) {
		c := n.RootCall("sys/policies/acl/p")
		older := *c.View.State
		older.Membership.Level = 1
		c.View = c.View.WithState(&older)
		return c, n.Auth.WritePolicy(t.Context(), c, "p", text)
	}
	if c, err := write(`path "a" { policy = "read" } # why`); err != nil || len(c.Warned(errs.Minor, errs.NeedsAction)) != 1 {
		t.Errorf("the comment was dropped: %v, with the warnings %q", err, c.Warned(errs.Minor, errs.NeedsAction))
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

// An older node would deny every token that has a policy that it can't parse.
func TestCommentBeforeJSONPolicyNeedsItsLevel(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)

	for header, want := range map[string]error{
		"\ufeff \r\n":      nil,
		"# Managed\n":      errs.ClusterLevel,
		"\ufeff/* a { */ ": errs.ClusterLevel,
		"\u00a0":           errs.ClusterLevel,
	} {
		text := header + `{"path": {"a": {"policy": "read"}}}`
		if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", text); err != nil {
			t.Errorf("%q at the current level: %v", header, err)
		}

		c := n.RootCall("sys/policies/acl/p")
		older := *c.View.State
		older.Membership.Level = 11
		c.View = c.View.WithState(&older)
		if err := n.Auth.WritePolicy(t.Context(), c, "p", text); !errors.Is(err, want) {
			t.Errorf("%q at level 11: got %v, want %v", header, err, want)
		}
	}
}
