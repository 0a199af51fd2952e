package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/wire"
)

func TestNewPolicyWithExistingHolders(t *testing.T) {
	t.Parallel()
	const rules = `{"policy":"path \"transit/sign/web\" { capabilities = [\"update\"] }"}`
	w, _ := newAccessWorld(t)
	w.write("sys/auth/ci", `{"type":"jwt"}`)
	w.write("auth/token/create", `{"policies":"token"}`)
	w.write("auth/approle/role/web", `{"token_policies":"AppRole"}`)
	w.write("auth/ci/role/web", `{"role_type":"jwt","user_claim":"sub","bound_subject":"x","bound_audiences":"y",
		"token_policies":"jwt"}`)
	w.write("auth/token/roles/web", `{"allowed_policies":"offered","allowed_policies_glob":"ci-*"}`)
	w.write("identity/applications/shop", `{"policies":"app"}`)

	expect := func(path string, status int, words string) {
		t.Helper()
		r := do(w.s, "PUT", "/v1/sys/"+path, rootToken, rules)
		if r.Code != status {
			t.Errorf("%s: status %d, want %d", path, r.Code, status)
		}

		text := r.Header().Get("X-Signet-Warning") + r.Body.String()
		if !strings.Contains(text, words) || (words == "" && text != "") {
			t.Errorf("%s: got %q, want %q", path, text, words)
		}
	}
	for name, holder := range map[string]string{
		"token": "1 token", "approle": "1 role", "jwt": "1 role", "offered": "1 role", "app": "1 application",
	} {
		path := "policies/acl/" + name
		expect(path+"?require_unused=true", 400, holder)
		expect(path, 204, holder)
		expect(path, 204, "")
		expect(path+"?require_unused=true", 400, "already exists")
	}
	expect("policies/acl/unused?require_unused=maybe", 400, "true or false")
	expect("policies/acl/unused?require_unused=true", 204, "")
	expect("policies/acl/ci-1?require_unused=true", 204, "1 role")
	expect("policy/ci-2", 204, "1 role")
}

func TestPolicyHolders(t *testing.T) {
	t.Parallel()
	const path = "/v1/sys/policies/holders"
	w, _ := newAccessWorld(t)
	w.write("identity/applications/shop", `{"policies":"app"}`)
	token := createdToken(t, w.s, `{"policies":["app"]}`)
	want := wire.PolicyHolders{
		Name:             "app",
		RoleCount:        6,
		Applications:     []string{"shop"},
		ApplicationCount: 1,
		Tokens:           1,
	}
	for i := range want.RoleCount {
		w.write(fmt.Sprint("auth/approle/role/web", i), `{"application":"shop"}`)
		want.Roles = append(want.Roles, fmt.Sprint("auth/approle/web", i))
	}

	expectFirst := func(query string) {
		t.Helper()
		var response struct {
			Data wire.PolicyHoldersData `json:"data"`
		}
		if err := json.Unmarshal(do(w.s, "GET", path+query, rootToken, "").Body.Bytes(), &response); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, response.Data.Policies[0]); diff != "" {
			t.Errorf("holders%s (-want +got):\n%s", query, diff)
		}
	}
	expectFirst("?policy=App")

	for capabilities, status := range map[string]int{"read": 403, "read,sudo": 200} {
		w.policy("app", "sys/policies/holders", capabilities)
		if got := do(w.s, "GET", path, token, "").Code; got != status {
			t.Errorf("with %s: status %d, want %d", capabilities, got, status)
		}
	}

	want.Exists = true
	want.Roles = want.Roles[:5]
	expectFirst("")

	for _, name := range []string{"a/b", token} {
		if got := do(w.s, "GET", path+"?policy="+name, rootToken, "").Code; got != 400 {
			t.Errorf("with an invalid name: status %d, want 400", got)
		}
	}
}
