package api

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/auth"
)

// keyMount is where the keys are mounted, from init on.
const keyMount = "transit"

// serves reports whether a request can have a path that a policy's rule is for, wildcards
// included. The routes decide it.
//
// Of mounts and auth methods that may come later nobody knows the paths, so every path of
// theirs counts as served: kv/data/x and auth/ldap/login/x, but not transit/sing/x.
func (t *router) serves(rule string) bool {
	rest, glob := strings.CutSuffix(rule, "*")
	if auth.PolicyPath(rest) != rest {
		return false // the path of a request has the policy's name in lower case
	}
	words := strings.Split(rest, "/")
	if last := len(words) - 1; !glob && words[last] == "" {
		words = words[:last] // a rule for a listing
	}
	place := words[:1]
	if words[0] == "auth" {
		place = words[:min(2, len(words))]
	}
	below := append(slices.Clone(place), "")
	known := false
	for _, p := range t.byRoute {
		if p.matchesRule(words, glob) {
			return true
		}
		known = known || p.matchesRule(below, true)
	}
	return !known || slices.Contains(place, "+")
}

// matchesRule reports whether a path below /v1/ can match both the pattern and the rule with
// these segments. With glob the last one is only the beginning of what may follow.
func (p *pattern) matchesRule(words []string, glob bool) bool {
	if p.segments[0] != "v1" {
		return false
	}
	segments := p.segments[1:]
	for i, word := range words {
		begins := glob && i == len(words)-1
		if i == len(segments) {
			return begins && word == "" // the listing of what the pattern names
		}
		segment := segments[i]
		if i == 0 && isVariable(segment) {
			segment = keyMount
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
