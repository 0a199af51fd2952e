package authtest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/settings"
)

// AppRole's wire types repeat the shared token settings, and field.Copy would silently skip one that they lack.
func TestAppRoleHasEveryTokenSetting(t *testing.T) {
	t.Parallel()
	find := func(fields []settings.Field, name string) (f settings.Field) {
		if i := slices.IndexFunc(fields, func(f settings.Field) bool { return f.Name == name }); i >= 0 {
			return fields[i]
		}
		return f
	}
	for _, want := range settings.For[wire.TokenSettings]() {
		if want.Compat {
			continue
		}
		got := find(settings.For[wire.AppRoleRequest](), want.Name)
		if got.Type != want.Type || got.Default != want.Default || got.Widens != want.Widens || !slices.Equal(got.Enum, want.Enum) {
			t.Errorf("AppRoleRequest must declare %s as TokenSettings does", want.Name)
		}
		shared := find(settings.For[wire.TokenSettingsData](), want.Name).Type
		if shared == nil || find(settings.For[wire.AppRoleData](), want.Name).Type != shared {
			t.Errorf("TokenSettingsData and AppRoleData must both return %s", want.Name)
		}
	}
}

func TestTokenRoleErrorsNameTheirField(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	for want, req := range map[string]wire.TokenRoleRequest{
		"allowed_policies":  {AllowedPolicies: []string{"a*"}},
		"path_suffix":       {PathSuffix: wire.StringOf("-")},
		"token_bound_cidrs": {BoundCIDRs: []string{"x"}},
		"token_max_ttl":     {TokenMaxTTL: wire.DurationOf(time.Hour)},
		"token_num_uses":    {TokenNumUses: wire.IntOf(-1)},
		"token_period":      {TokenPeriod: wire.DurationOf(-time.Hour)},
		"token_type":        {TokenType: wire.StringOf("batch")},
	} {
		if err := n.Auth.WriteTokenRole(t.Context(), n.RootCall("auth/token/roles/r"), "r", req); errs.Field(err) != want {
			t.Errorf("%v has the field %q, want %q", err, errs.Field(err), want)
		}
	}
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", "path {"); errs.Field(err) != "policy" {
		t.Errorf("%v has the field %q", err, errs.Field(err))
	}
}

// Released versions respond with 204 here, so the warning must stay minor.
func TestTokenRoleBeyondTheMaximumKeepsItsStatus(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	c := n.RootCall("auth/token/roles/r")
	n.Succeeds(n.Auth.WriteTokenRole(t.Context(), c, "r", wire.TokenRoleRequest{TokenExplicitMaxTTL: wire.DurationOf(1000 * time.Hour)}))
	if got := c.Warned(errs.Minor); len(got) != 1 || len(c.Warned()) != 1 || !strings.Contains(got[0], "token_explicit_max_ttl") {
		t.Errorf("minor warnings: %q; all: %q", got, c.Warned())
	}
}
