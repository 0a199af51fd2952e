package authtest

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

// Writing a token role needs the create capability if the role is new, and the update capability if
// it exists.
func TestTokenRoleWriteNeedsCreateOrUpdate(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	tokens := map[string]string{}
	for _, capability := range []string{"create", "update"} {
		text := `path "auth/token/roles/*" { capabilities = ["` + capability + `"] }`
		if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/"+capability), capability, text); err != nil {
			t.Fatal(err)
		}
		token, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{Policies: []string{capability}})
		if err != nil {
			t.Fatal(err)
		}
		tokens[capability] = token.Reveal()
	}
	for _, step := range []struct {
		by   string
		want error
	}{{"update", errs.PermissionDenied}, {"create", nil}, {"create", errs.PermissionDenied}, {"update", nil}} {
		c := n.Call(tokens[step.by], "POST", "auth/token/roles/r")
		if err := n.Auth.WriteTokenRole(t.Context(), c, "r", wire.TokenRoleRequest{}); !errors.Is(err, step.want) {
			t.Errorf("%s: %v, want %v", step.by, err, step.want)
		}
	}
}
