package rest

import (
	"net/http"
	"slices"
	"strings"

	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/policy"
)

// inTable returns a rule's path as the route table has it, given the mounts that exist now.
func (rq *Request) inTable(rule string) string {
	m := rq.Call.View.Mounts().Covering(rule)
	switch {
	case m == nil:
		return rule
	case strings.HasPrefix(m.Path, "auth/"):
		return "auth/" + m.Type + strings.TrimPrefix(rule, m.Name())
	}
	return m.Type + strings.TrimPrefix(rule, m.Name())
}

// Serves is like router.serves, but knows the mounts that exist now.
func (rq *Request) Serves(rule string) bool { return rq.Server.router.serves(rq.inTable(rule)) }

// seesMountOf reports whether a warning may tell if a rule's mount exists. Every token may check a policy,
// and could otherwise spell out the names of the mounts with rules such as "a*" and "ab*".
func (rq *Request) seesMountOf(rule string) bool {
	table := "sys/mounts"
	if strings.HasPrefix(rule, "auth/") {
		table = "sys/auth"
	}
	writesPolicy := rq.Vars["policy"] != ""
	return writesPolicy || rq.Call.Caller.Allow(table, policy.Read)
}

// FlawOfRule is the callback of auth.RuleWarnings.
func (rq *Request) FlawOfRule(rule string, granted policy.Capability) string {
	inTable, seesMount := rule, rq.seesMountOf(rule)
	if seesMount {
		inTable = rq.inTable(rule)
	}
	endpoints, open := rq.Server.router.endpointsOf(inTable)
	var used policy.Capability
	for method, routes := range endpoints {
		for _, r := range routes {
			if method == MethodList || !strings.HasSuffix(rule, "/") {
				used |= capabilitiesFor(method, r)
			}
		}
	}
	switch {
	case open && seesMount && rq.lacksMount(rule):
		return "nothing is mounted at %q, so the rule for this path does nothing until you enable a mount there"
	case open, granted == 0 && len(endpoints) > 0:
		return ""
	case len(endpoints) == 0:
		return "nothing is served at %q, so the rule for this path does nothing"
	case used == 0 && strings.HasSuffix(rule, "/"):
		return "the rule for %q does nothing: a path that ends in a slash matches only list requests, which this " +
			"path doesn't support; add * to match the paths below it"
	case used == 0 && granted == policy.Deny:
		return "the rule for %q denies nothing: requests to this path need no token, so no policy applies"
	case used != 0 && granted&(used|policy.Deny|policy.Sudo) == 0:
		return "the rule for %q allows no request: it grants " + granted.String() + ", and requests to this path need " + strings.Join(used.Strings(), " or ")
	}
	return ""
}

// capabilitiesFor returns the capabilities of which a request to a route needs one, or 0 if no policy applies.
func capabilitiesFor(method string, r *Route) policy.Capability {
	switch {
	case r.Auth == Public && r.Operation != "sys/wrapping/unwrap" && r.Operation != "sys/metrics":
		return 0
	case method == MethodList:
		return policy.List
	case method == http.MethodGet, method == http.MethodHead:
		return policy.Read
	case method == http.MethodDelete:
		return policy.Delete
	}
	if op, _ := operation.Named(r.Operation); op.Creates {
		return policy.Create | policy.Update
	}
	return policy.Update
}

// lacksMount reports whether a rule names a mount, without wildcards, that does not exist.
func (rq *Request) lacksMount(rule string) bool {
	table := rq.Call.View.Mounts()
	literal := rule[:strings.IndexAny(rule+"*", "*+")]
	for _, m := range table.All() {
		if strings.HasPrefix(m.Path, literal) {
			return false
		}
	}
	return !strings.HasPrefix(rule, "sys/") && table.Covering(rule) == nil
}

// serves reports whether a policy rule's path, which may contain wildcards, can match a route. It
// also returns true for any path under an unknown mount or auth method, because the mount or method
// may be added later. So the result is true for kv/data/x and auth/ldap/login/x, but false for the
// typo transit/sing/x.
func (t *router) serves(rule string) bool {
	endpoints, open := t.endpointsOf(rule)
	return open || len(endpoints) > 0
}

// endpointsOf returns the routes that a rule's path can match, by method. open is true instead if the
// route table cannot tell, as for a path under an unknown mount.
func (t *router) endpointsOf(rule string) (endpoints map[string][]*Route, open bool) {
	rest, glob := strings.CutSuffix(rule, "*")
	if auth.PolicyPath(rest) != rest {
		return nil, false // the rule has a policy name with upper-case letters; it never matches, because such names are lower-cased in request paths
	}
	if strings.HasPrefix(rest, "sys/mounts/") || strings.HasPrefix(rest, "sys/auth/") {
		return nil, true // a mount's path has any number of segments
	}
	if f, ok := fold(rest); ok && (f.variable == "prefix" || f.variable == "index") { // and so have the path of tokens and the index of a tile
		rest = f.path
	}
	words := strings.Split(rest, "/")
	if last := len(words) - 1; !glob && words[last] == "" {
		words = words[:last] // a trailing slash denotes a LIST rule
	}
	place := words[:1]
	if words[0] == "auth" {
		place = words[:min(2, len(words))]
	}
	if slices.Contains(place, "+") {
		return nil, true
	}
	below := append(slices.Clone(place), "")
	endpoints, known := map[string][]*Route{}, false
	for _, p := range t.patterns {
		if p.matchesRule(words, glob) {
			for method, e := range p.methods {
				endpoints[method] = append(endpoints[method], e.Route)
			}
		}
		known = known || p.matchesRule(below, true)
	}
	// No route has this path: it is a further right at jwt/authorize and jwt/introspect.
	if unwrap := (pattern{segments: []string{"v1", "jwt", "unwrap", "{issuer}"}}); unwrap.matchesRule(words, glob) {
		endpoints[http.MethodPost] = append(endpoints[http.MethodPost], &Route{Auth: ByToken})
	}
	return endpoints, !known && len(endpoints) == 0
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
		case isVariable(segment) && word != "+" && word != "" && !mountpath.ValidName(word):
			return false // such as :name or $KEY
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
