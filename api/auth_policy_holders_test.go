package api_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

func TestNewPolicyWithExistingHolders(t *testing.T) {
	t.Parallel()
	const rules = `{"policy":"path \"transit/sign/web\" { capabilities = [\"update\"] }"}`
	f, _ := newAccessFixture(t)
	f.Post("sys/auth/ci", `{"type":"jwt"}`).WantOK()
	f.Post("auth/token/create", `{"policies":"token"}`).WantOK()
	f.Post("auth/approle/role/web", `{"token_policies":"AppRole"}`).WantOK()
	f.Post("auth/ci/role/web", `{"role_type":"jwt","user_claim":"sub","bound_subject":"x","bound_audiences":"y",
		"token_policies":"jwt"}`).WantOK()
	f.Post("auth/token/roles/web", `{"allowed_policies":"offered","allowed_policies_glob":"ci-*"}`).WantOK()
	f.Post("identity/applications/shop", `{"policies":"app"}`).WantOK()

	for name, holder := range map[string]string{
		"token": "1 token", "approle": "1 role", "jwt": "1 role", "offered": "1 role", "app": "1 application",
	} {
		path := "sys/policies/acl/" + name
		f.Put(path+"?require_unused=true", rules).WantError(400, wire.BadRequest, "name").WantMessage(holder)
		f.Put(path, rules).WantStatus(204).WantWarning(holder)
		f.Put(path, rules).WantStatus(204).WantNoWarnings()
		f.Put(path+"?require_unused=true", rules).WantError(400, wire.BadRequest, "name").WantMessage("already exists")
	}

	f.Put("sys/policies/acl/unused?require_unused=maybe", rules).
		WantError(400, wire.BadRequest, "require_unused").
		WantMessage("true or false")
	f.Put("sys/policies/acl/unused?require_unused=true", rules).WantStatus(204).WantNoWarnings()
	f.Put("sys/policies/acl/ci-1?require_unused=true", rules).WantStatus(204).WantWarning("1 role")
	f.Put("sys/policy/ci-2", rules).WantStatus(204).WantWarning("1 role")
}

func TestPolicyHolders(t *testing.T) {
	t.Parallel()
	const path = "/v1/sys/policies/holders"
	f, _ := newAccessFixture(t)
	f.Post("identity/applications/shop", `{"policies":"app"}`).WantOK()
	token := f.CreateToken(`{"policies":["app"]}`)
	want := wire.PolicyHolders{
		Name:             "app",
		RoleCount:        6,
		Applications:     []string{"shop"},
		ApplicationCount: 1,
		Tokens:           1,
	}

	for i := range want.RoleCount {
		f.Post(fmt.Sprint("auth/approle/role/web", i), `{"application":"shop"}`).WantOK()
		want.Roles = append(want.Roles, fmt.Sprint("auth/approle/web", i))
	}

	expectFirst := func(query string) {
		t.Helper()
		data := resttest.Decode[wire.PolicyHoldersData](f.Get(path + query))
		if diff := cmp.Diff(want, data.Policies[0]); diff != "" {
			t.Errorf("holders%s (-want +got):\n%s", query, diff)
		}
	}

	expectFirst("?policy=App")

	for capabilities, status := range map[string]int{"read": 403, "read,sudo": 200} {
		f.policy("app", "sys/policies/holders", capabilities)
		f.As(token).Get(path).WantStatus(status)
	}

	want.Exists = true
	want.Roles = want.Roles[:5]
	expectFirst("")

	for _, name := range []string{"a/b", token} {
		f.Get(path + "?policy=" + name).WantStatus(400)
	}
}
