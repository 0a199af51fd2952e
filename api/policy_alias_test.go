package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/sysapi"
	"github.com/signet-kms/signet/client/wire"
)

// writeRules stores the policy p, from pairs of a path and "all" or one capability.
func writeRules(t *testing.T, s *Server, pairs ...string) {
	t.Helper()
	text := ""
	for i := 0; i < len(pairs); i += 2 {
		text += fmt.Sprintf("path %q { capabilities = [\"%s\"] }\n", pairs[i], strings.Replace(pairs[i+1], "all", `create","read","update","delete","list","sudo`, 1))
	}
	ask(t, s, "POST", "sys/policies/acl/p", string(mustMarshal(t, map[string]string{"policy": text})), 204)
}

// wantAccess checks that a remote request, policy check and sys/capabilities all give one answer.
func wantAccess(t *testing.T, s *Server, token, method, path string, allowed bool) {
	t.Helper()
	need := map[string]string{"GET": "read", "LIST": "list", "POST": "update", "PUT": "update", "DELETE": "delete"}[method]
	served := from(s, elsewhere, method, "/v1/"+path, "", wire.HeaderToken, token).Code != 403
	check := ask(t, s, "POST", "sys/policies/check", fmt.Sprintf(`{"token":%q,"path":%q,"capability":%q}`, token, path, need), 200)
	listed := strings.Contains(do(s, "POST", "/v1/sys/capabilities", rootToken, fmt.Sprintf(`{"token":%q,"path":%q}`, token, path)).Body.String(), `"`+need+`"`)
	if served != allowed || check["allowed"] != allowed || listed != allowed {
		t.Errorf("%s %s: served %t, check %v, among the capabilities %t; want %t", method, path, served, check, listed, allowed)
	}
}

// The paths come from the route table, so a new alias that package policy lacks fails here.
func TestDenyOnOnePathOfACeremonyHoldsForAll(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	token := createdToken(t, s, `{"policies":["p"]}`)
	for _, denied := range ceremonyTable() {
		if denied.Auth != sysapi.ByShares || denied.Methods != "POST PUT" {
			continue
		}
		writeRules(t, s, "sys/*", "all", denied.Path, "deny")
		for _, r := range ceremonyTable() {
			if r.Auth == sysapi.ByShares && r.Methods == "POST PUT" {
				wantAccess(t, s, token, "PUT", r.Path, r.Operation != denied.Operation)
			}
		}
	}
}

func TestRulesOnOtherPathsOfAnEndpoint(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	token := createdToken(t, s, `{"policies":["p"]}`)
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
			writeRules(t, s, strings.Fields(c.rules)...)
			method, path, _ := strings.Cut(c.request, " ")
			wantAccess(t, s, token, method, path, c.allowed)
		})
	}
}

func TestDeniedSessionCanLogOutButNotRenew(t *testing.T) {
	t.Parallel()
	s := newConsoleServer(t)
	token := createdToken(t, s, `{"policies":["p"]}`)
	for _, denied := range []string{"sys/console/session", "sys/console/*"} {
		writeRules(t, s, "transit/*", "read")
		b := openTestSession(t, s, token)
		writeRules(t, s, denied, "deny")
		b.want(t, 403, "POST", "sys/console/session/renew")
		b.want(t, 403, "POST", "auth/token/renew-self")
		if check := ask(t, s, "POST", "sys/policies/check", `{"policies":["p"],"path":"sys/console/session","capability":"delete"}`, 200); check["allowed"] != true {
			t.Errorf("policy check refuses the logout: %v", check)
		}
		b.want(t, 204, "DELETE", "sys/console/session")
		b.want(t, 403, "GET", "auth/token/lookup-self")
	}

	writeRules(t, s, "transit/*", "read")
	b := openTestSession(t, s, token)
	ask(t, s, "POST", "sys/policies/acl/p", `{"policy":"path \"sys/*\" { capabilities = [\"read\"] min_wrapping_ttl = 60 }"}`, 204)
	b.want(t, 204, "DELETE", "sys/console/session")
}
