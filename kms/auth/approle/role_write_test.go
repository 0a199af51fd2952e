package approle_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestRolesAreChecked(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{})
	id := n.Role("role", wire.AppRoleRequest{})
	n.Role("other", wire.AppRoleRequest{RoleID: wire.StringOf("chosen")})
	for label, change := range map[string]wire.AppRoleRequest{
		"root": {TokenPolicies: []string{"root"}}, "root in disguise": {TokenPolicies: []string{"ROOT "}}, "no name": {TokenPolicies: []string{"/"}},
		"no application": {Application: wire.StringOf("none")}, "a taken role id": {RoleID: wire.StringOf("chosen")}, "an empty role id": {RoleID: wire.StringOf("")}, "a role id with a space": {RoleID: wire.StringOf("a b")},
		"a long role id": {RoleID: wire.StringOf(strings.Repeat("x", credential.MaxRoleID+1))}, "a secret role id": {RoleID: wire.StringOf(n.Root)},
		"invalid address": {SecretIDBoundCIDRs: []string{"x"}}, "IPv4 in IPv6": {TokenBoundCIDRs: []string{"::ffff:10.0.0.1"}}, "no constraint": {BindSecretID: wire.BoolOf(false)},
		"negative uses": {SecretIDNumUses: wire.IntOf(-1)}, "many uses": {TokenNumUses: wire.Int{Value: field.MaxUses + 1, Set: true}}, "negative ttl": {TokenTTL: wire.DurationOf(-time.Second)}, "long ttl": {SecretIDTTL: wire.DurationOf(field.MaxLifetime + time.Second)},
		"ttl over max": {TokenTTL: wire.DurationOf(2 * time.Hour), TokenMaxTTL: wire.DurationOf(time.Hour)}, "long period": {TokenPeriod: wire.DurationOf(auth.MaxTTL + time.Second)},
	} {
		if err := n.WriteRole("role", change); !errors.Is(err, errs.BadRequest) {
			t.Errorf("%s: %v", label, err)
		}
	}
	if got := n.Core.Replica.View().AppRole("role"); got.RoleID != id || got.Policies != nil {
		t.Errorf("a refusal changed the role: %+v", got)
	}
	set := func(role, setting string, change wire.AppRoleRequest) error {
		return n.AppRole.SetSetting(t.Context(), n.RootCall(kmstest.RolePrefix+role+"/x"), role, setting, change)
	}
	clear := func(role, setting string) error {
		return n.AppRole.ClearSetting(t.Context(), n.Call(n.Root, "DELETE", kmstest.RolePrefix+role+"/x"), role, setting)
	}
	if err := set("none", "token_ttl", wire.AppRoleRequest{TokenTTL: wire.DurationOf(time.Hour)}); !errors.Is(err, errs.NotFound) {
		t.Error(err)
	}
	if err := clear("none", "token_ttl"); err != nil || n.Core.Replica.View().AppRole("none") != nil {
		t.Error(err)
	}
	n.Succeeds(set("role", "secret_id_bound_cidrs", wire.AppRoleRequest{SecretIDBoundCIDRs: []string{"127.0.0.1"}}))
	if err := set("role", "token_ttl", wire.AppRoleRequest{TokenTTL: wire.DurationOf(time.Hour)}); err != nil || n.Core.Replica.View().AppRole("role").TTL != 3600 {
		t.Error(err)
	}
	if err := clear("role", "token_ttl"); err != nil || n.Core.Replica.View().AppRole("role").TTL != 0 {
		t.Error(err)
	}
	if err := set("role", "bind_secret_id", wire.AppRoleRequest{BindSecretID: wire.BoolOf(false)}); err != nil {
		t.Error(err)
	}
	if err := clear("role", "secret_id_bound_cidrs"); !errors.Is(err, errs.BadRequest) {
		t.Errorf("a role that everybody may use: %v", err)
	}
	if _, _, err := n.AppRole.CreateSecretID(t.Context(), n.RootCall(kmstest.RolePrefix), "role", approle.SecretIDRequest{}); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), "bind_secret_id") {
		t.Errorf("a secret id of a role without bind_secret_id: %v", err)
	}
}
