package auth_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

func TestPolicyNamesHaveOneSpelling(t *testing.T) {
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

// Texts that anybody asks about are short; who may write policies has long ones parsed.
func TestLongPolicyTextsAreForThoseWhoWriteThem(t *testing.T) {
	n := kmstest.NewNode(t)
	text := strings.Repeat(`path "secret/data/team" { capabilities = ["read"] }`+"\n", 400)
	if len(text) < 2*auth.MaxCheckedText {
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
		t.Errorf("a long text of anybody: %v", err)
	}
	if _, err := n.Auth.CheckPolicyText(call(asks), text[:len(text)/4]); err != nil {
		t.Errorf("a short text of anybody: %v", err)
	}
	if rules, err := n.Auth.CheckPolicyText(call(asks+writes), text); err != nil || rules == 0 {
		t.Errorf("a long text of one who writes policies: %d, %v", rules, err)
	}
}
