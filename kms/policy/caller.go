package policy

import "strings"

// Caller is who asks. It is made once, where the request is authenticated, and
// handed to every domain method as a value. The zero value is nobody, who is
// allowed nothing.
type Caller struct {
	// Root is set for a token of the root policy, which no rule restricts.
	Root bool
	// TokenID is the hash of the token in hex, never the token.
	TokenID string
	// Accessor names the token where the token itself must not appear.
	Accessor string
	// DisplayName is the readable name the token was created with.
	DisplayName string
	// Application names the application the token belongs to, or is empty.
	Application string
	// Policies are the canonical names of the token's policies.
	Policies []string
	// Remote is the address the request came from.
	Remote string
	// ACL is what Policies compile to. Nil allows nothing.
	ACL *ACL
}

// Allow says whether the caller may do all of need at path; see ACL.Allow.
func (c Caller) Allow(path string, need Capability) bool {
	if c.Root {
		return rootAll.Has(need)
	}
	return c.ACL.Allow(path, need) && c.ACL.allowTwin(path, need)
}

// Capabilities gives all that the caller may do at path; see ACL.Capabilities.
func (c Caller) Capabilities(path string) Capability {
	if c.Root {
		return rootAll
	}
	return c.ACL.limitByTwin(path, c.ACL.Capabilities(path))
}

// limitByTwin leaves those of caps that the rules for the twin of a path allow too.
func (a *ACL) limitByTwin(path string, caps Capability) Capability {
	if other, _ := twin(path, 0); other == "" {
		return caps
	}
	for rest := caps & grantable; rest != 0; rest &= rest - 1 {
		if one := rest & -rest; !a.allowTwin(path, one) {
			caps &^= one
		}
	}
	return caps
}

// allowTwin reports whether the rules for the twin of a path, if it has one and there are any,
// allow the same.
func (a *ACL) allowTwin(path string, need Capability) bool {
	path, need = twin(path, need)
	if path == "" {
		return true
	}
	d := a.Decide(path)
	if need&List != 0 {
		d = a.DecideList(path)
	}
	return d.Pattern == "" || d.Capabilities.Has(need)
}

// twin is the path under which there was the same thing before, "" for almost every path.
// Policies that were written then may restrict that one and allow sys/*, so its rules hold too.
func twin(path string, need Capability) (string, Capability) {
	rest, ok := strings.CutPrefix(path, "sys/")
	switch {
	case !ok:
	case rest == "rotate/keyring":
		return "sys/rotate", need
	case rest == "policy", rest == "policy/": // whose reading is a listing, as in Vault
		return "sys/policies/acl", List
	case strings.HasPrefix(rest, "policy/"):
		return "sys/policies/acl/" + rest[len("policy/"):], need
	}
	return "", need
}
