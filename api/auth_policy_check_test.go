package api_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/api/internal/sysapi"
)

// writeRules stores the policy p, from pairs of a path and "all" or one capability.
func writeRules(t *testing.T, root *resttest.Client, pairs ...string) {
	t.Helper()
	text := ""
	for i := 0; i < len(pairs); i += 2 {
		text += fmt.Sprintf("path %q { capabilities = [\"%s\"] }\n", pairs[i],
			strings.Replace(pairs[i+1], "all", `create","read","update","delete","list","sudo`, 1))
	}
	root.Post("sys/policies/acl/p", map[string]string{"policy": text}).WantStatus(204)
}

// wantAccess checks that a remote request, policy check and sys/capabilities all give one answer.
func wantAccess(t *testing.T, root *resttest.Client, token, method, path string, allowed bool) {
	t.Helper()
	need := map[string]string{
		"GET":    "read",
		"LIST":   "list",
		"POST":   "update",
		"PUT":    "update",
		"DELETE": "delete",
	}[method]
	served := root.As(token).From(resttest.RemoteAddr).Do(method, path, nil).Code != 403
	check := root.Post("sys/policies/check", fmt.Sprintf(`{"token":%q,"path":%q,"capability":%q}`, token, path, need)).
		WantStatus(200).
		Data()
	capabilities := root.Post("sys/capabilities", fmt.Sprintf(`{"token":%q,"path":%q}`, token, path))
	listed := strings.Contains(capabilities.Body.String(), `"`+need+`"`)
	what := "access to " + method + " " + path
	resttest.WantEqual(t, what, served, allowed)
	resttest.WantEqual[any](t, what+" in a policy check", check["allowed"], allowed)
	resttest.WantEqual(t, what+" in sys/capabilities", listed, allowed)
}

// The paths come from the route table, so a new alias that package policy lacks fails here.
func TestDenyOnOnePathOfACeremonyHoldsForAll(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	token := root.CreateToken(`{"policies":["p"]}`)

	for _, denied := range resttest.CeremonyRoutes() {
		if denied.Auth != sysapi.ByShares || denied.Methods != "POST PUT" {
			continue
		}
		writeRules(t, root, "sys/*", "all", denied.Path, "deny")
		for _, r := range resttest.CeremonyRoutes() {
			if r.Auth == sysapi.ByShares && r.Methods == "POST PUT" {
				wantAccess(t, root, token, "PUT", r.Path, r.Operation != denied.Operation)
			}
		}
	}
}

func TestRulesOnOtherPathsOfAnEndpoint(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	token := root.CreateToken(`{"policies":["p"]}`)

	for _, c := range []struct {
		rules, request string
		allowed        bool
	}{
		{"sys/rotate/root/* all sys/rekey* deny", "GET sys/rotate/root/init", false},
		{"sys/* all sys/rekey* deny", "GET sys/rotate/root/result", true},
		{"sys/* all sys/rotate* deny", "GET sys/rekey/init", false},
		{"sys/* deny sys/rotate/root/* all", "GET sys/rotate/root/init", true},
		{"sys/* all sys/rotate/root/init read", "GET sys/rekey/init", true},

		{"sys/rotate* all", "GET sys/rotate/root/init", false},
		{"sys/rotate* all", "GET sys/rotate/config", true},
		{"sys/rotate* all sys/* all", "GET sys/rotate/root/init", true},
		{"sys/rotate* all sys/rotate/root/* all", "GET sys/rotate/root/init", true},
		{"sys/rotate/* all", "GET sys/rotate/recovery/verify", true},
		{"sys/rekey/* all sys/rotate* deny", "GET sys/rekey/init", true},
		{"sys/rekey/* all sys/rotate/* deny", "GET sys/rekey/init", false},
		{"sys/rotate/+/init all", "GET sys/rotate/root/init", true},

		{"sys/* all sys/policy/* deny", "GET sys/policies/acl/p", false},
		{"sys/* all sys/policy deny", "LIST sys/policies/acl", false},
		{"sys/* all sys/policy/q deny", "GET sys/policies/acl/p", true},
		{"sys/policies/acl/* all sys/policy/* deny", "GET sys/policies/acl/p", true},
		{"sys/rotate* all sys/rotate/keyring deny", "POST sys/rotate", false},
		{"sys/* all sys/rotate/* deny", "POST sys/rotate", true},
		{"sys/mounts/* all sys/auth/* deny", "POST sys/mounts/auth/approle/tune", false},
		{"sys/mounts/* all sys/auth/* deny", "GET sys/mounts/transit/tune", true},
		{"sys/mounts/auth/* all sys/auth/* deny", "POST sys/mounts/auth/approle/tune", true},
		{"sys/mounts/* all sys/* deny", "POST sys/mounts/auth/approle/tune", true},

		{"transit/* all transit/sign/k deny", "POST transit/sign/k/sha2-512", false},
		{"transit/* all transit/sign/k deny", "POST transit/sign/k2/sha2-512", true},
		{"team/* all team/+/hmac/+ deny", "POST team/eu/hmac/k/sha2-512", false},
		{"transit/* all transit/random deny", "POST transit/random/platform/8", false},
		{"transit/* all transit/export/public-key/k deny", "GET transit/export/public-key/k/1", false},
		{"transit/sign/k/sha2-512 all transit/sign/k deny", "POST transit/sign/k/sha2-512", true},
		{"transit/sign/+/sha2-512 all transit/sign/+ deny", "POST transit/sign/k/sha2-512", true},
		{"transit/sign/+/sha2-512 all transit/sign/k deny", "POST transit/sign/k/sha2-512", false},
		{"transit/* deny transit/sign/+/sha2-512 all", "POST transit/sign/k/sha2-512", true},
		{"transit/* all transit/keys/k deny", "POST transit/keys/k/rotate", true},

		{"transit/* all", "POST sys/console/session/renew", true},
		{"sys/console/session deny", "POST sys/console/session/renew", false},
		{"sys/* all sys/console/session deny", "POST sys/console/session/renew", false},
	} {
		t.Run(c.rules, func(t *testing.T) {
			root := root.For(t)
			writeRules(t, root, strings.Fields(c.rules)...)
			method, path, _ := strings.Cut(c.request, " ")
			wantAccess(t, root, token, method, path, c.allowed)
		})
	}
}

func TestPolicyCheckMatchesRequestsOnPathAliases(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for rule, allowed := range map[string]bool{
		`["deny"]`:                           false,
		`["create"]`:                         false,
		`["read", "list", "update", "sudo"]`: true,
	} {
		text := `path "sys/*" { capabilities = ["read", "list", "update", "sudo"] }`
		for _, path := range []string{"sys/policies/acl/p", "sys/policies/acl/", "sys/rotate"} {
			text += ` path "` + path + `" { capabilities = ` + rule + ` }`
		}
		root.Post("sys/policies/acl/p", map[string]string{"policy": text}).WantStatus(http.StatusNoContent)
		token := root.CreateToken(`{"policies":["p"]}`)
		for _, q := range []struct{ method, path, need string }{
			{"GET", "sys/policy/p", "read"}, {"GET", "sys/policy/P", "read"}, {"GET", "sys/policies/acl/P", "read"},
			{"GET", "sys/policy", "read"},
			{"LIST", "sys/policy", "list"},
			{"LIST", "sys/policy/", "list"},
			{"POST", "sys/rotate/keyring", "update"},
		} {
			served := root.As(token).Do(q.method, q.path, nil).Code != http.StatusForbidden
			check := root.Post("sys/policies/check",
				`{"policies":["p"],"path":"`+q.path+`","capability":"`+q.need+`"}`).
				WantStatus(http.StatusOK).
				Data()
			capabilities := root.As(token).Post("sys/capabilities-self", `{"path":"`+q.path+`"}`)
			listed := strings.Contains(capabilities.Body.String(), `"`+q.need+`"`)
			what := fmt.Sprintf("under %s, access to %s %s", rule, q.method, q.path)
			resttest.WantEqual(t, what, served, allowed)
			resttest.WantEqual[any](t, what+" in a policy check", check["allowed"], allowed)
			resttest.WantEqual(t, what+" in sys/capabilities-self", listed, allowed)
		}
	}
}

func TestPolicyCheckTellsOfMountsOnlyThoseWhoMayListThem(t *testing.T) {
	root := resttest.Start(t)

	root.Post("sys/mounts/payroll", `{"type":"transit"}`).WantStatus(204)
	root.Post("sys/auth/payroll", `{"type":"approle"}`).WantStatus(204)
	plain := root.CreateToken(`{"policies":["default"]}`)

	for _, rule := range []string{"payx*", "payroll/sing/web", "auth/payx*", "auth/payroll/rol/web"} {
		body := fmt.Sprintf(`{"policy":"path \"%s\" { capabilities = [\"read\"] }"}`, rule)
		root.Post("sys/policies/check", body).WantStatus(200).WantWarning("does nothing")
		root.As(plain).Post("sys/policies/check", body).WantStatus(200).WantBodyOmits("does nothing")
	}
}
