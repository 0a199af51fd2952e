package authapi

import (
	"net/http"
	"slices"
	"strings"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/audit/operation"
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

	var used policy.Capability
	for method, routes := range endpoints {
		for _, r := range routes {
			if method == rest.MethodList || !strings.HasSuffix(rule, "/") {
				used |= capabilitiesFor(method, r)
			}
		}
	}

	switch {
	case unknown && seesMount && lacksMount(rq, rule):
		return "nothing is mounted at %q, so the rule for this path does nothing until you enable a mount there"
	case unknown, granted == 0 && len(endpoints) > 0:
		return ""
	case len(endpoints) == 0 && isKeysJWKS(rq, rule):
		return "the rule for %q does nothing, because the rule for the key itself covers its JWKS; remove /jwks"
	case len(endpoints) == 0:
		return "nothing is served at %q, so the rule for this path does nothing"
	case used == 0 && strings.HasSuffix(rule, "/"):
		return "the rule for %q does nothing: a path that ends in a slash matches only list requests, which this " +
			"path doesn't support; add * to match the paths below it"
	case used == 0 && granted == policy.Deny:
		return "the rule for %q denies nothing: requests to this path need no token, so no policy applies"
	case used != 0 && granted&(used|policy.Deny|policy.Sudo) == 0:
		return "the rule for %q allows no request: it grants " + granted.String() +
			", and requests to this path need " + strings.Join(used.Strings(), " or ")
	}
	return ""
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

// capabilitiesFor returns the capabilities of which a request to a route needs one, or 0 if no policy applies.
func capabilitiesFor(method string, r *rest.Route) policy.Capability {
	switch {
	case r.Auth == rest.Public && !r.HandlerChecksPolicy:
		return 0
	case r.Path == "" && r.FurtherNeedsSudo: // r stands for a FurtherPolicyPath
		return policy.Sudo
	case method == rest.MethodList:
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
