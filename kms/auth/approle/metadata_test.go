package approle_test

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

// A client cannot choose the metadata of secret ids for its own role, since the metadata may be
// copied into its JWT claims. Other authorized callers can choose it.
func TestClientCannotChooseOwnSecretIDMetadata(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	const rules = `path "auth/*" { capabilities = ["create", "update"] }`
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/maker"), "maker", rules); err != nil {
		t.Fatal(err)
	}
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/admin"), "admin", `path "auth/*" { capabilities = ["update", "sudo"] }`); err != nil {
		t.Fatal(err)
	}
	maker, admin := wire.AppRoleRequest{TokenPolicies: []string{"maker"}}, wire.AppRoleRequest{TokenPolicies: []string{"admin"}}
	n.Application("shop", wire.ApplicationRequest{})
	maker.Application = wire.StringOf("shop")
	ids := map[string]string{"shop": n.Role("shop", maker), "shop2": n.Role("shop2", maker)}
	maker.Application = wire.String{}
	for _, name := range []string{"alone", "other"} {
		ids[name] = n.Role(name, maker)
	}
	ids["ruled"] = n.Role("ruled", admin)
	token := map[string]string{}
	for name, id := range ids {
		secret, _ := n.SecretID(name, approle.SecretIDRequest{Metadata: map[string]string{"tenant": "a"}})
		var err error
		if token[name], _, err = n.Login(id, secret); err != nil {
			t.Fatal(name, err)
		}
	}
	child, _, err := n.Auth.CreateToken(t.Context(), n.Call(token["shop"], "POST", "auth/token/create"), auth.TokenRequest{Meta: map[string]string{"tenant": "b"}})
	if err != nil {
		t.Fatal(err)
	}
	token["a child"] = child.Reveal()

	for _, c := range []struct{ by, role, tenant string }{
		{"shop", "shop", "a"}, {"shop", "shop2", "a"}, {"alone", "alone", "a"}, {"a child", "shop", "a"},
		{"other", "shop", "b"}, {"other", "alone", "b"}, {"shop", "alone", "b"}, {"ruled", "ruled", "b"},
	} {
		for _, asked := range []map[string]string{{"tenant": "b"}, {"tenant": "b", "more": "c"}, nil} {
			call := n.Call(token[c.by], "POST", kmstest.RolePrefix+c.role+"/secret-id")
			secret, info, err := n.AppRole.CreateSecretID(t.Context(), call, c.role, approle.SecretIDRequest{Metadata: asked})
			if err != nil {
				t.Fatal(c, err)
			}
			want := map[string]string{"tenant": "a"}
			if c.tenant == "b" {
				want = asked
			}
			if fmt.Sprint(info.Metadata) != fmt.Sprint(want) || (len(call.Warned(errs.Normal)) > 0) != (c.tenant == "a" && asked != nil) {
				t.Errorf("%s created a secret id for %s with %v: got %v, warnings %q", c.by, c.role, asked, info.Metadata, call.Warned(errs.Normal))
			}
			if _, login, err := n.Login(ids[c.role], secret.Reveal()); err != nil || login.Meta["tenant"] != want["tenant"] || login.Meta["role_name"] != c.role {
				t.Errorf("%s: the login has %v, %v", c.role, login.Meta, err)
			}
		}
	}
}
