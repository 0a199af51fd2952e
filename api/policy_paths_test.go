package api

import (
	"strings"
	"testing"
)

// router.serves reports whether any request path can match a policy rule. It must never return
// false for a rule that could match.
func TestRouterDetectsUnroutedPolicyRules(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for path, served := range map[string]bool{
		"transit/sign/web": true, "transit/sing/web": false, "transit/sign": false, "transit/sign/*": true, "transit/sing/*": false,
		"transit/si*": true, "transit/*": true, "transit*": true, "tran*": true, "*": true, "transit": false, "transit/": false,
		"+/sign/web": true, "+/sing/web": true, "+/+/web": true, "transit/+/web": true, "transit/+/web/+": true, "transit/+/+/+/+/+": false,
		"transit/keys": true, "transit/keys/": true, "transit/keys/*": true, "transit/keys*": true, "transit/random/*": true, "transit/wrapping_key/*": true,
		"transit/keys/web/confg": false, "transit/keys/+/config": true, "transit/sign/web/sha2-256": true, "transit/sign/web/sha2-256/x": false,
		"sys/policies/acl/web": true, "sys/policies/acl/Web": false, "sys/policies/acl/We*": false, "sys/policy/+": true, "sys/policy": true, "sys/sign/web": false,
		"sys/heatlh": false, "sys/*": true, "sys/+": true, "auth/token/create": true, "auth/token/creat": false, "auth/token/*": true, "auth/*": true, "auth/+/login": true,
		"auth/approle/role/+/secret-id": true, "auth/approle/rol/+": false, "jwt/sign/acme/access": true, "jwt/sing/acme/access": false,
		"jwt/token/acme": true, "jwt/token/*": true, "jwt/token/acme/access": false, "jwt/tokens/acme": false,
		// These paths are under mounts that do not exist. They count as served, because the mounts
		// may be added later.
		"kv/data/web": true, "payments/sign/web": true, "payments/sing/web": true, "auth/ldap/login/ann": true, "auth/ldap/*": true,
	} {
		if s.router.serves(path) != served {
			t.Errorf("%s: served %v", path, !served)
		}
	}
	for _, r := range routeTable("/v1/") {
		path := strings.TrimPrefix(concrete(r.pattern), "/v1/")
		for _, rule := range []string{path, path + "/", path + "*", path + "/*", path[:strings.LastIndexByte(path, '/')] + "/+"} {
			if !s.router.serves(rule) {
				t.Errorf("%s does not match %s", rule, r.pattern)
			}
		}
	}
}
