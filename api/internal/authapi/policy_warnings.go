package authapi

import (
	"net/http"
	"slices"
	"strings"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/policy"
)

// ruleWarnings returns warnings about the rules of a policy that can have no effect.
func ruleWarnings(rq *rest.Request, text string) []string {
	return auth.RuleWarnings(text, func(rule string, granted policy.Capability) string {
		return flawOfRule(rq, rule, granted)
	})
}

// flawOfRule returns a warning with %q in place of the rule's path, or "".
func flawOfRule(rq *rest.Request, rule string, granted policy.Capability) string {
	seesMount := seesMountOf(rq, rule)
	path := rule
	if seesMount {
		path = inTable(rq, rule)
	}
	endpoints, unknown := rq.Server.RoutesOfRule(path)

	needs := needsUnder(rule, endpoints)

	switch {
	case unknown && seesMount && lacksMount(rq, rule):
		return "nothing is mounted at %q, so the rule for this path does nothing until you enable a mount there"
	case unknown, granted == 0 && len(endpoints) > 0:
		return ""
	case len(endpoints) == 0 && isKeysJWKS(rq, rule):
		return "the rule for %q does nothing, because the rule for the key itself covers its JWKS; remove /jwks"
	case len(endpoints) == 0:
		return "nothing is served at %q, so the rule for this path does nothing"
	case len(needs) == 0 && strings.HasSuffix(rule, "/"):
		return "the rule for %q does nothing: a path that ends in a slash matches only list requests, which this " +
			"path doesn't support; add * to match the paths below it"
	case len(needs) == 0 && granted == policy.Deny:
		return "the rule for %q denies nothing: requests to this path need no token, so no policy applies"
	case granted == policy.Deny, granted == policy.Sudo: // sudo alone can complete another policy's rule for the path
		return ""
	case len(needs) > 0 && !slices.ContainsFunc(needs, granted.Has):
		return "the rule for %q allows no request: it grants " + granted.String() +
			", and requests to this path need " + alternatives(nearest(needs, granted))
	}
	return ""
}

// needsUnder returns each set of capabilities that lets some request that a rule matches through.
func needsUnder(rule string, endpoints map[string][]*rest.Route) (needs []policy.Capability) {
	for method, routes := range endpoints {
		if method != rest.MethodList && strings.HasSuffix(rule, "/") {
			continue
		}

		for _, r := range routes {
			usual := r.NeedsFor(method)
			if usual == policy.CreateOrUpdate || slices.ContainsFunc(r.MayNeed, needsCreate) {
				needs = append(needs, policy.Create, policy.Update)
			} else if usual != 0 {
				needs = append(needs, usual)
			}
		}
	}
	return needs
}

func needsCreate(c rest.Condition) bool { return c.Needs == policy.Create }

// nearest returns the needs that granted meets in part, since the rule was probably written for those requests.
// If there are none, it returns all needs. Too many routes need sudo for it to show what was meant.
func nearest(needs []policy.Capability, granted policy.Capability) []policy.Capability {
	partlyMet := slices.DeleteFunc(slices.Clone(needs), func(need policy.Capability) bool {
		return need&granted&^policy.Sudo == 0
	})
	if len(partlyMet) == 0 {
		return needs
	}
	return partlyMet
}

// alternatives describes sets of capabilities, as in "delete or read", or "read, or update and sudo".
func alternatives(needs []policy.Capability) string {
	separator := " or "
	var texts []string
	for _, need := range needs {
		texts = append(texts, need.AsNeed())
		if len(need.Strings()) > 1 {
			separator = ", or "
		}
	}

	slices.Sort(texts)
	return strings.Join(slices.Compact(texts), separator)
}

// serves reports whether a rule's path can match a route, given the mounts that exist now.
func serves(rq *rest.Request, rule string) bool { return rq.Server.Serves(inTable(rq, rule)) }

// isKeysJWKS reports whether path is that of a key's JWKS, which policies know by the path of the key.
func isKeysJWKS(rq *rest.Request, path string) bool {
	key, found := strings.CutSuffix(path, "/jwks")
	if !found {
		return false
	}

	endpoints, _ := rq.Server.RoutesOfRule(inTable(rq, key))
	return slices.ContainsFunc(endpoints[http.MethodGet], func(r *rest.Route) bool { return r.PolicyOmits == "/jwks" })
}

// inTable returns a rule's path as the route table has it, given the mounts that exist now.
func inTable(rq *rest.Request, rule string) string {
	m := rq.Call.View.Mounts().Covering(rule)
	switch {
	case m == nil:
		return rule
	case strings.HasPrefix(m.Path, "auth/"):
		return "auth/" + m.Type + strings.TrimPrefix(rule, m.Name())
	}
	return m.Type + strings.TrimPrefix(rule, m.Name())
}

// seesMountOf reports whether a warning may tell if a rule's mount exists. Every token may check a policy,
// and could otherwise spell out the names of the mounts with rules such as "a*" and "ab*".
func seesMountOf(rq *rest.Request, rule string) bool {
	table := "sys/mounts"
	if strings.HasPrefix(rule, "auth/") {
		table = "sys/auth"
	}
	writesPolicy := rq.Vars["policy"] != ""
	return writesPolicy || rq.Call.Caller.Allow(table, policy.Read)
}

// lacksMount reports whether a rule names a mount, without wildcards, that does not exist.
func lacksMount(rq *rest.Request, rule string) bool {
	table := rq.Call.View.Mounts()
	literal := rule[:strings.IndexAny(rule+"*", "*+")]
	for _, m := range table.All() {
		if strings.HasPrefix(m.Path, literal) {
			return false
		}
	}
	return !strings.HasPrefix(rule, "sys/") && table.Covering(rule) == nil
}
