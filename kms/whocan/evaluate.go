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
	relevant    []string
	policyNames []string                 // all policies, sorted
	alone       map[string]policy.Caller // a policy → a caller with only that policy
}

func newEvaluator(ctx context.Context, s *state.State, t *target) *evaluator {
	e := &evaluator{target: t, ctx: ctx, state: s, bySet: map[string]rights{}, alone: map[string]policy.Caller{}}
	e.policyNames = s.PolicyNames()
	for _, name := range e.policyNames {
		e.alone[name] = e.caller([]string{name})
	}

	e.relevant = e.helping(t.requests...)
	return e
}

// helping returns the sorted policies whose best rule for one of the requests grants a needed capability.
func (e *evaluator) helping(requests ...request) (names []string) {
	if e.ctx.Err() != nil {
		return nil
	}

	for _, name := range e.policyNames {
		acl := e.alone[name].ACL
		helps := func(r request) bool { return acl.Capabilities(r.path)&r.need != 0 }
		if slices.ContainsFunc(requests, helps) {
			names = append(names, name)
		}
	}
	return names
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

// smallestSets returns the candidates that allow r alone, and the pairs that allow it only together. Pairs are enough,
// because no request needs more than sudo and one other capability.
func (e *evaluator) smallestSets(candidates []string, r request) (sets [][]string) {
	if e.ctx.Err() != nil {
		return nil
	}

	var onlySudo, withoutSudo []string
	for _, name := range candidates {
		caller := e.alone[name]
		switch granted := caller.ACL.Capabilities(r.path) & r.need; {
		case granted == 0:
		case caller.Allow(r.path, r.need):
			sets = append(sets, []string{name})
		case granted == policy.Sudo:
			onlySudo = append(onlySudo, name)
		default:
			withoutSudo = append(withoutSudo, name)
		}
	}

	for _, first := range onlySudo {
		for _, second := range withoutSudo {
			if e.ctx.Err() != nil {
				return sets
			}
			if pair := []string{first, second}; e.caller(pair).Allow(r.path, r.need) {
				sets = append(sets, pair)
			}
		}
	}
	return sets
}
