package whocan

import (
	"context"
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// rights is what a set of policies allows on the target.
type rights struct {
	operations operationSet
	policies   []string // those with a deciding rule, sorted
}

func (r rights) with(more rights) rights {
	policies := slices.Concat(r.policies, more.policies)
	slices.Sort(policies)
	return rights{r.operations | more.operations, slices.Compact(policies)}
}

// evaluator applies sets of policies to the target's requests. Once ctx has ended, new sets allow nothing.
type evaluator struct {
	*target
	ctx   context.Context
	state *state.State
	bySet map[string]rights // policy names joined by zero bytes → their rights

	// relevant has the sorted policies whose best rule for some request grants a needed capability. The
	// deciding rule of a set is also the best rule of its own policy, so a set without these allows nothing.
	relevant []string
}

func newEvaluator(ctx context.Context, s *state.State, t *target) *evaluator {
	e := &evaluator{target: t, ctx: ctx, state: s, bySet: map[string]rights{}}
	for _, name := range s.PolicyNames() {
		acl := e.caller([]string{name}).ACL
		if slices.ContainsFunc(t.requests, func(r request) bool { return acl.Capabilities(r.path)&r.need != 0 }) {
			e.relevant = append(e.relevant, name)
		}
	}
	return e
}

// caller returns a caller with the named policies.
func (e *evaluator) caller(names []string) policy.Caller {
	if e.ctx.Err() != nil {
		return policy.Caller{}
	}
	parsed, _, err := access.ParsePolicies(e.state, names)
	if err != nil {
		e.caveat("this node cannot parse a policy that another release wrote, so other nodes may allow more")
	}
	return policy.Caller{Root: slices.Contains(names, policy.RootName), HasToken: true, ACL: policy.Compile(parsed...)}
}

func (e *evaluator) isRelevant(name string) bool {
	_, found := slices.BinarySearch(e.relevant, name)
	return found || name == policy.RootName
}

// rightsOf returns the rights of a token with the named policies.
func (e *evaluator) rightsOf(names ...string) rights {
	if !slices.ContainsFunc(names, e.isRelevant) {
		return rights{}
	}
	set := strings.Join(names, "\x00")
	all, known := e.bySet[set]
	if known {
		return all
	}
	caller := e.caller(names)
	for _, r := range e.requests {
		if caller.Allow(r.path, r.need) {
			deciding := strings.Split(caller.ACL.Decide(r.path).Policy, ",")
			all = all.with(rights{r.operation, slices.DeleteFunc(deciding, func(name string) bool { return !e.isRelevant(name) })})
		}
	}
	e.bySet[set] = all
	return all
}
