package api

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/kms/auth"
)

// serves is like router.serves, but knows the mounts that exist now.
func (rq *request) serves(rule string) bool {
	if m := rq.call.View.Mounts().Covering(rule); m != nil {
		inTable := m.Type
		if strings.HasPrefix(m.Path, "auth/") {
			inTable = "auth/" + m.Type
		}
		rule = inTable + strings.TrimPrefix(rule, m.Name())
	}
	return rq.s.router.serves(rule)
}

// serves reports whether a policy rule's path, which may contain wildcards, can match a route. It
// also returns true for any path under an unknown mount or auth method, because the mount or method
// may be added later. So the result is true for kv/data/x and auth/ldap/login/x, but false for the
// typo transit/sing/x.
func (t *router) serves(rule string) bool {
	rest, glob := strings.CutSuffix(rule, "*")
	if auth.PolicyPath(rest) != rest {
		return false // the rule has a policy name with upper-case letters; it never matches, because such names are lower-cased in request paths
	}
	if strings.HasPrefix(rest, "sys/mounts/") || strings.HasPrefix(rest, "sys/auth/") {
		return true // a mount's path has any number of segments
	}
	words := strings.Split(rest, "/")
	if last := len(words) - 1; !glob && words[last] == "" {
		words = words[:last] // a trailing slash denotes a LIST rule
	}
	place := words[:1]
	if words[0] == "auth" {
		place = words[:min(2, len(words))]
	}
	below := append(slices.Clone(place), "")
	known := false
	for _, p := range t.patterns {
		if p.matchesRule(words, glob) {
			return true
		}
		known = known || p.matchesRule(below, true)
	}
	return !known || slices.Contains(place, "+")
}

// matchesRule reports whether some path matches both this route pattern and a policy
// rule. The words argument is the rule's path, split at slashes. If glob is true, the rule ended in
// "*", so its last segment matches as a prefix.
func (p *pattern) matchesRule(words []string, glob bool) bool {
	segments := p.policySegments()
	if segments == nil {
		return false
	}
	for i, word := range words {
		begins := glob && i == len(words)-1
		if i == len(segments) {
			return begins && word == "" // the rule "x/*" also matches a LIST request for x
		}
		segment := segments[i]
		if i == 0 && isVariable(segment) {
			segment = mountpath.Transit
		}
		switch {
		case begins:
			return isVariable(segment) || strings.HasPrefix(segment, word)
		case !isVariable(segment) && word != "+" && word != segment:
			return false
		}
	}
	return len(words) == len(segments)
}

// policySegments returns the pattern as policies name it, or nil if no policy applies to it.
func (p *pattern) policySegments() []string {
	if p.segments[0] == "v1" {
		return p.segments[1:]
	}
	if path, _, ok := issuerEndpoint("/" + strings.Join(p.segments, "/")); ok {
		return strings.Split(path, "/")
	}
	return nil
}
