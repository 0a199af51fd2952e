package policy

import "testing"

func TestEndpointNeedsNoRuleButObeysDeny(t *testing.T) {
	t.Parallel()
	const endpoint = "jwt/token/acme"
	for name, c := range map[string]struct {
		acl  *ACL
		want Capability
	}{
		"no policy":             {nil, Update},
		"a rule for others":     {compile(t, allow("transit/*", "update")), Update},
		"a rule without update": {compile(t, allow("jwt/*", "read")), Read | Update},
		"denied":                {compile(t, allow(endpoint, "deny")), Deny},
		"denied by a glob":      {compile(t, allow("jwt/*", "deny")), Deny},
	} {
		caller := Caller{ACL: c.acl, Endpoint: endpoint}
		if got := caller.Capabilities(endpoint); got != c.want {
			t.Errorf("%s: capabilities %v, want %v", name, got, c.want)
		}
		for _, need := range []Capability{Update, Read, Create, Delete, Update | Sudo} {
			if got := caller.Allow(endpoint, need); got != (c.want&need == need) {
				t.Errorf("%s: %v is allowed: %t", name, need, got)
			}
		}
		if caller.Allow(endpoint, 0) != (Caller{ACL: c.acl}).Allow(endpoint, 0) {
			t.Errorf("%s: the endpoint answers a request that names no capability", name)
		}
		for _, path := range []string{"", "jwt/token/acme2", "jwt/token/acme/x", "jwt/token/", "jwt/introspect/acme"} {
			if caller.Allow(path, Update) || caller.Capabilities(path)&Update != 0 {
				t.Errorf("%s: %q is allowed too", name, path)
			}
		}
	}
	if (Caller{}).Allow("", Update) {
		t.Error("the empty path counts as an endpoint")
	}
}

func TestOpenAPIDocumentNeedsATokenButNoRule(t *testing.T) {
	t.Parallel()
	if c := (Caller{HasToken: true}); c.Capabilities(openAPIPath) != Read || c.Allow(openAPIPath+"/x", Read) {
		t.Error("a token without rules must be able to read the document, and do nothing else")
	}
	if (Caller{}).Allow(openAPIPath, Read) {
		t.Error("a caller without a token can read the document")
	}
	if (Caller{HasToken: true, ACL: compile(t, allow("sys/*", "deny"))}).Allow(openAPIPath, Read) {
		t.Error("a deny rule has no effect")
	}
}
