package auth

import (
	"strings"
	"testing"
)

func TestPolicyPath(t *testing.T) {
	t.Parallel()
	for path, want := range map[string]string{
		"sys/policies/acl/Web-Admin": "sys/policies/acl/web-admin", "sys/policy/ WEB ": "sys/policy/web",
		"sys/policies/acl/\u212aeys": "sys/policies/acl/\u212aeys", "sys/policies/Check": "sys/policies/Check", "sys/policies/acl": "sys/policies/acl",
		"sys/policies/acl/": "sys/policies/acl/", "transit/keys/Web": "transit/keys/Web", "": "",
	} {
		if got := PolicyPath(path); got != want {
			t.Errorf("%q: %q, want %q", path, got, want)
		}
	}
	// A secret pasted as a policy name is not converted to lower case, so that redaction still
	// recognizes it.
	for _, secret := range []string{"A" + strings.Repeat("aB1", 21), "sgt." + strings.Repeat("Ab1", 14), "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhIn0.AAAA"} {
		if got := PolicyPath("sys/policies/acl/" + secret); got != "sys/policies/acl/"+secret {
			t.Errorf("%s became %s", secret, got)
		}
	}
}
