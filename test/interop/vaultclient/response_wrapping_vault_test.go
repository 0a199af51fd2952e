//go:build !openbao

package vaultclient

import (
	"testing"

	"github.com/hashicorp/vault/api/auth/approle"
)

func TestLoginWithAWrappedSecretID(t *testing.T) {
	t.Parallel()
	c := dev(t)
	must[*secret](t)(c.Logical().Write("auth/approle/role/web", nil))
	roleID := must[*secret](t)(c.Logical().Read("auth/approle/role/web/role-id")).Data["role_id"].(string)
	wrapping := withToken(t, c, devToken)
	wrapping.SetWrappingLookupFunc(func(string, string) string { return "120" })
	token := must[*secret](t)(wrapping.Logical().Write("auth/approle/role/web/secret-id", nil)).WrapInfo.Token
	method, err := approle.NewAppRoleAuth(roleID, &approle.SecretID{FromString: token}, approle.WithWrappingToken())
	wantNil(t, err)
	machine := withToken(t, c, "")
	must[*secret](t)(machine.Auth().Login(t.Context(), method))
	must[*secret](t)(machine.Auth().Token().LookupSelf())
}
