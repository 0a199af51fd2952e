package sys_test

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func wantItem(n *kmstest.Node, when, id, want string) {
	n.T.Helper()
	list, err := n.Sys.Checklist(n.T.Context(), n.RootCall("sys/checklist"))
	n.Succeeds(err)

	for _, item := range list.Items {
		if item.ID == id && item.State == want {
			return
		}
	}
	n.T.Errorf("%s: want %s to be %s, got %+v", when, id, want, list.Items)
}

func TestChecklistNeedsRead(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"p"}})

	for rule, want := range map[string]error{
		`path "sys/checklist" { capabilities = ["read"] }`: nil,
		`path "sys/checklist" { capabilities = ["list"] }`: errs.PermissionDenied,
	} {
		n.Grant(rule)
		if _, err := n.Sys.Checklist(t.Context(), n.Call(token, "GET", "sys/checklist")); !errors.Is(err, want) {
			t.Errorf("%s: got error %v, want %v", rule, err, want)
		}
	}
}

func TestANewNodeHasEverythingLeftToDo(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)

	list, err := n.Sys.Checklist(t.Context(), n.RootCall("sys/checklist"))
	n.Succeeds(err)
	if list.Complete {
		t.Error("the checklist is complete")
	}
	for _, item := range list.Items {
		if item.State != wire.ChecklistTodo {
			t.Errorf("%s is %s: %s", item.ID, item.State, item.Detail)
		}
	}
}

func TestOnlyALoginThatCanWritePoliciesIsAnAdministrator(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	const managesSignet = `path "sys/*" { capabilities = ["create", "read", "update"] }`

	n.Grant(managesSignet)
	wantItem(n, "without a role", "admin_login", wire.ChecklistTodo)

	n.Application("ops", wire.ApplicationRequest{})
	n.Role("ops", wire.AppRoleRequest{Application: wire.StringOf("ops"), TokenPolicies: []string{"p"}})
	wantItem(n, "without a secret ID", "admin_login", wire.ChecklistTodo)

	n.SecretID("ops", approle.SecretIDRequest{})
	wantItem(n, "with a secret ID", "admin_login", wire.ChecklistDone)

	n.Grant(`path "sys/*" { capabilities = ["read"] }`)
	wantItem(n, "with a read-only policy", "admin_login", wire.ChecklistTodo)

	n.Grant(managesSignet)
	n.Block("ops", true)
	wantItem(n, "with a blocked application", "admin_login", wire.ChecklistTodo)
}
