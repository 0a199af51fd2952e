package policy

import (
	"cmp"
	"slices"
	"strings"
)

// Size limits for an Explanation.
const (
	maxOthers = 32
	maxHints  = 8
)

// Rule is one rule of an Explanation.
type Rule struct {
	// Policy names the policy that contains the rule. It can be a comma-separated list; see
	// Decision.Policy.
	Policy string
	// Pattern is the path of the rule as it was written, without a leading slash.
	Pattern string
	// Capabilities are those the rule grants. Deny is never combined with others.
	Capabilities Capability
}

// OverriddenRule is a rule that matches a path but is overridden by the deciding rule.
type OverriddenRule struct {
	Rule
	Why string // why the deciding rule outranks this one; see the priority order on ACL
}

// Explanation describes the decision for a path, the deciding rule and why that rule won. Its
// strings contain the path and patterns verbatim, so callers must escape them for display.
type Explanation struct {
	Path string
	// Need holds the requested capabilities. If it is empty, the query is about any access.
	Need Capability
	// Allowed is the result of Caller.Allow. If no capabilities were requested, it reports whether
	// any access is allowed.
	Allowed bool
	// Capabilities are those the deciding rule grants; see Caller.Capabilities.
	Capabilities Capability
	// Rule is the deciding rule, or the zero value if none matches. For a root caller, only
	// Rule.Policy and Rule.Capabilities are set.
	Rule Rule
	// Reason is the decision as a sentence.
	Reason string
	// Others lists up to 32 other matching rules in priority order. Rules from different policies
	// are not merged. The More field counts the rules that did not fit.
	Others []OverriddenRule
	More   int
	// Hints describes up to 8 near misses: rules that would match after a small change to the path
	// or the rule.
	Hints []string
}

// ExplainRoot returns the Explanation for a root caller.
func ExplainRoot(path string, need Capability) Explanation {
	return Explanation{
		Path: path, Need: need, Allowed: need == 0 || rootAll.Has(need), Capabilities: rootAll,
		Rule:   Rule{Policy: RootName, Capabilities: rootAll},
		Reason: "the root policy allows everything, and no rule restricts it",
	}
}

// Explain decides whether a token with the policies may access a path, and explains the result. Nil
// policies are skipped.
//
// Asking for the List capability makes this a list request. As in ACL.Capabilities, a path with a
// trailing slash also implies a list request if no capabilities are given.
//
// The decision comes from the compiled ACL. The explanation comes from a scan of all rules.
func Explain(ps []*Policy, path string, need Capability) Explanation {
	x := &explainer{
		Explanation: Explanation{Path: path, Need: need},
		acl:         Compile(ps...), rules: rulesOf(ps), spellings: []string{path},
	}
	decided := x.acl.Decide(path)
	if need&List != 0 || need == 0 && strings.HasSuffix(path, "/") {
		bare := strings.TrimSuffix(path, "/")
		x.spellings = []string{bare + "/", bare}
		decided = x.acl.findList(path, need|List).decision()
	}
	x.Rule = Rule{decided.Policy, decided.Pattern, decided.Capabilities}
	x.Capabilities = decided.Capabilities
	x.Allowed = x.acl.Allow(path, need)
	if need == 0 {
		x.Allowed = x.satisfies(decided.Capabilities)
	}
	token := Caller{HasToken: true, ACL: x.acl}
	free := token.withoutRule(path)
	x.Capabilities = x.acl.limitByAliases(path, x.Capabilities) | free&^Delete
	switch {
	case !x.Allowed && (free.Has(need) || need == 0 && x.satisfies(x.Capabilities)):
		x.Allowed, x.Reason = true, "a console session needs no rule: a deny stops its opening and renewal, and nothing stops its logout"
		if path == openAPIPath {
			x.Reason = "every token may read the OpenAPI document unless a rule denies it"
		}
		return x.Explanation
	case x.Allowed && !x.satisfies(x.Capabilities) && !free.Has(need), path == renewPath && x.Rule.Pattern == "":
		granted := x.Rule.Capabilities
		if other, otherNeed := x.acl.refusedAt(path, cmp.Or(need, granted&-granted, Update)); other != "" {
			e := Explain(ps, other, otherNeed)
			e.Path, e.Need, e.Allowed, e.Capabilities = path, need, false, x.Capabilities
			e.Reason = "the rules for " + other + " also apply here: " + e.Reason
			return e
		}
	}
	runnerUp := x.findOthers()
	x.Reason = x.reason(runnerUp)
	x.findHints()
	return x.Explanation
}

// explainer builds an Explanation.
type explainer struct {
	Explanation
	acl       *ACL
	rules     []*grant // the rules of all policies, unmerged
	spellings []string // the forms of the path to match: one, or for a listing two, with and then without a trailing slash
}

// rulesOf returns the rules of all policies, with parsed wildcards and without merging.
func rulesOf(ps []*Policy) []*grant {
	var out []*grant
	for i, p := range ps {
		if p == nil || slices.Contains(ps[:i], p) {
			continue
		}
		for _, r := range p.rules {
			out = append(out, &grant{caps: r.caps, pattern: r.pattern, policy: p.name, wild: newWildcard(r.pattern)})
		}
	}
	return out
}

// satisfies reports whether caps would allow the request.
func (x *explainer) satisfies(caps Capability) bool {
	if x.Need == 0 {
		return caps&Deny == 0 && caps&grantable != 0
	}
	return caps.Has(x.Need)
}

// matchesAll reports whether the rule, exact or wildcard, matches the whole path.
func (g *grant) matchesAll(path string) bool {
	if g.wild.exact() {
		return g.pattern == path
	}
	rest, ok := strings.CutPrefix(path, g.wild.head)
	return ok && g.wild.matches(rest)
}

// findOthers records the rules that match the path but were overridden. It returns the runner-up:
// the highest-ranked such rule whose pattern differs from the deciding rule's. The result is nil if
// there is no runner-up.
func (x *explainer) findOthers() (runnerUp *grant) {
	if x.Rule.Pattern == "" {
		return nil
	}
	var losers []*grant
	for _, g := range x.rules {
		// Rules with the winning pattern are merged into the decision. Such a rule counts as
		// overridden only if another policy denies the same pattern.
		cancelled := x.Rule.Capabilities&Deny != 0 && g.caps&Deny == 0
		if (g.pattern != x.Rule.Pattern || cancelled) && slices.ContainsFunc(x.spellings, g.matchesAll) {
			losers = append(losers, g)
		}
	}
	winner := &grant{pattern: x.Rule.Pattern, wild: newWildcard(x.Rule.Pattern)}
	slices.SortFunc(losers, func(a, b *grant) int {
		order, _ := compare(a, b)
		return cmp.Or(order, strings.Compare(a.policy, b.policy))
	})
	for _, g := range losers {
		if runnerUp == nil && g.pattern != winner.pattern {
			runnerUp = g
		}
		if len(x.Others) == maxOthers {
			x.More++
			continue
		}
		by := decidedBy(winner, g)
		x.Others = append(x.Others, OverriddenRule{Rule{g.policy, g.pattern, g.caps}, criteria[by].lost})
	}
	return runnerUp
}

// criterion identifies the step of the priority order that ranks one rule above another.
type criterion int

const (
	samePattern criterion = iota
	noWildcard
	withSlash
	laterWildcard
	noStar
	fewerPlus
	longer
	lastInBytes
)

// criteria holds two phrases per criterion: why a rule lost, and why a rule won. The caller appends
// the losing rule's pattern to the second phrase.
var criteria = [...]struct{ lost, won string }{
	samePattern:   {"the same path, and the deny of another policy cancels it", ""},
	noWildcard:    {"less specific: it has a wildcard, and an exact rule matches this path", "it has no wildcard, unlike"},
	withSlash:     {"for listing, a rule that matches the path with a slash at its end comes first", "it matches with a slash at the end, which comes first for listing, unlike"},
	laterWildcard: {"less specific: its first wildcard comes earlier", "its first wildcard comes later than that of"},
	noStar:        {"less specific: it ends in '*'", "it does not end in '*', unlike"},
	fewerPlus:     {"less specific: it has more '+' segments", "it has fewer '+' segments than"},
	longer:        {"less specific: it is shorter", "it is longer than"},
	lastInBytes:   {"as specific, but earlier in byte order", "it is as specific, but later in byte order, than"},
}

// decidedBy returns the criterion by which winner outranks another matching rule.
func decidedBy(winner, other *grant) criterion {
	order, by := compare(winner, other)
	if order > 0 { // a lower-ranked rule can win only in a listing, through the trailing slash; see ACL.DecideList
		return withSlash
	}
	return by
}

// compare orders two matching rules by the priority documented on ACL, highest first, and returns
// the deciding criterion.
func compare(a, b *grant) (int, criterion) {
	aExact, bExact := a.wild.exact(), b.wild.exact()
	switch {
	case a.pattern == b.pattern:
		return 0, samePattern
	case aExact && bExact: // two different exact patterns can both match only if they differ by a trailing slash
		return cmp.Compare(len(b.pattern), len(a.pattern)), withSlash
	case aExact:
		return -1, noWildcard
	case bExact:
		return 1, noWildcard
	case len(a.wild.head) != len(b.wild.head):
		return cmp.Compare(len(b.wild.head), len(a.wild.head)), laterWildcard
	}
	order := comparePriority(a, b)
	switch {
	case a.wild.glob != b.wild.glob:
		return order, noStar
	case len(a.wild.literals) != len(b.wild.literals):
		return order, fewerPlus
	case len(a.pattern) != len(b.pattern):
		return order, longer
	}
	return order, lastInBytes
}
