package authtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
)

// Granting a policy that does not exist gives a warning with the policy's name. Granting an
// existing or built-in policy gives no warning.
func TestUnknownPolicyGetsWarning(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/real"), "real", `path "transit/keys" { capabilities = ["list"] }`); err != nil {
		t.Fatal(err)
	}
	for label, do := range map[string]func(c *node.Call, policies []string) error{
		"login": func(c *node.Call, policies []string) error {
			id, no := "web", false
			write := n.RootCall(kmstest.RolePrefix)
			err := n.AppRole.WriteRole(t.Context(), write, "r", wire.AppRoleRequest{RoleID: wire.StringOf(id), BindSecretID: wire.BoolOf(no), SecretIDBoundCIDRs: []string{"127.0.0.1"}, TokenPolicies: policies})
			if err != nil || len(write.Warned(errs.Normal)) != 0 || len(write.Warned(errs.Minor)) != len(policies)/3 {
				t.Errorf("a role before its policies: %v, %q, %q", err, write.Warned(errs.Normal), write.Warned(errs.Minor))
			}
			login := n.LoginCall("127.0.0.1")
			_, _, err = n.AppRole.Login(t.Context(), login, kmstest.Credentials(id, ""))
			c.Warnings = login.Warnings
			return err
		},
		"application": func(c *node.Call, policies []string) error {
			return n.Auth.WriteApplication(t.Context(), c, "a", wire.ApplicationRequest{Policies: policies})
		},
		"token of a role": func(c *node.Call, policies []string) error {
			write := n.RootCall("x")
			if err := n.Auth.WriteTokenRole(t.Context(), write, "r", wire.TokenRoleRequest{AllowedPolicies: policies}); err != nil || len(write.Warned(errs.Normal)) != 0 || len(write.Warned(errs.Minor)) != len(policies)/3 {
				t.Errorf("a role before its policies: %v, %q, %q", err, write.Warned(errs.Normal), write.Warned(errs.Minor))
			}
			create := n.RootCall("x")
			_, _, err := n.Auth.CreateToken(t.Context(), create, auth.TokenRequest{Role: "r"})
			c.Warnings = create.Warnings
			return err
		},
		"token": func(c *node.Call, policies []string) error {
			_, _, err := n.Auth.CreateToken(t.Context(), c, auth.TokenRequest{Policies: policies})
			return err
		},
	} {
		for _, quiet := range [][]string{{"real"}, {"real", "default"}} {
			c := n.RootCall("x")
			if err := do(c, quiet); err != nil || len(c.Warned(errs.Normal)) != 0 {
				t.Errorf("%s of %v: %v, warnings %q", label, quiet, err, c.Warned(errs.Normal))
			}
		}
		c := n.RootCall("x")
		if err := do(c, []string{"real", "gone", "lost"}); err != nil || len(c.Warned(errs.Normal)) != 1 || !strings.Contains(c.Warned(errs.Normal)[0], `no policy named "gone", "lost";`) {
			t.Errorf("%s: %v, warnings %q", label, err, c.Warned(errs.Normal))
		}
	}
	many := make([]string, 20)
	for i := range many {
		many[i] = fmt.Sprintf("p%02d", i)
	}
	c := n.RootCall("x")
	if err := n.Auth.WriteApplication(t.Context(), c, "many", wire.ApplicationRequest{Policies: many}); err != nil || len(c.Warned(errs.Normal)) != 1 || !strings.Contains(c.Warned(errs.Normal)[0], `"p07" and 12 more;`) {
		t.Errorf("%v, warnings %q", err, c.Warned(errs.Normal))
	}
	// An update that does not set the policies does not warn about them.
	owner := "team"
	c = n.RootCall("x")
	if err := n.Auth.WriteApplication(t.Context(), c, "many", wire.ApplicationRequest{Owner: wire.StringOf(owner)}); err != nil || len(c.Warned(errs.Normal)) != 0 {
		t.Errorf("%v, warnings %q", err, c.Warned(errs.Normal))
	}
}

// A caller that may not grant a policy does not learn whether it exists.
func TestWarningDoesNotLeakPolicyExistence(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"default"}})
	c := n.Call(token, "POST", "auth/approle/role/r")
	if err := n.AppRole.WriteRole(t.Context(), c, "r", wire.AppRoleRequest{TokenPolicies: []string{"gone"}}); err == nil || len(c.Warned(errs.Normal)) != 0 {
		t.Errorf("%v, warnings %q", err, c.Warned(errs.Normal))
	}
	c = n.Call(token, "POST", "auth/token/create")
	if _, _, err := n.Auth.CreateToken(t.Context(), c, auth.TokenRequest{Policies: []string{"gone"}}); err == nil || len(c.Warned(errs.Normal)) != 0 {
		t.Errorf("%v, warnings %q", err, c.Warned(errs.Normal))
	}
}

// Revoking JWTs by an unknown client id gives a warning, but only if the caller may read the
// application of that name.
func TestUnknownClientIDGetsWarning(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	if err := n.Auth.WriteApplication(t.Context(), n.RootCall("x"), "web", wire.ApplicationRequest{}); err != nil {
		t.Fatal(err)
	}
	text := "path \"jwt/revoke/acme\" { capabilities = [\"update\"] }\n" + `path "identity/applications/seen*" { capabilities = ["read"] }`
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/revoker"), "revoker", text); err != nil {
		t.Fatal(err)
	}
	few, _ := n.Token(auth.TokenRequest{Policies: []string{"revoker"}})
	for _, c := range []struct {
		token, client string
		warns         bool
	}{
		{n.Root, "web", false}, {n.Root, "wbe", true}, {n.Root, "token:0123456789abcdef", false},
		{few, "web", false}, {few, "wbe", false}, {few, "seen-by-few", true},
	} {
		call := n.Call(c.token, "POST", "jwt/revoke/acme")
		_, err := n.JWT.Revoke(t.Context(), call, "acme", []jwt.RevokeRequest{{ClientID: c.client}}, false)
		said := slices.ContainsFunc(call.Warned(errs.Normal), func(w string) bool { return strings.Contains(w, `no application named "`+c.client+`"`) })
		if err != nil || said != c.warns || len(call.Warned(errs.Normal)) > 1 {
			t.Errorf("%s: %v, warnings %q", c.client, err, call.Warned(errs.Normal))
		}
	}
	call := n.RootCall("jwt/revoke/acme")
	if _, err := n.JWT.Revoke(t.Context(), call, "acme", []jwt.RevokeRequest{{ClientID: "a"}, {ClientID: "web"}, {ClientID: "b"}}, true); err != nil || len(call.Warned(errs.Normal)) != 1 || !strings.Contains(call.Warned(errs.Normal)[0], `"a", "b";`) {
		t.Errorf("%v, warnings %q", err, call.Warned(errs.Normal))
	}
}
