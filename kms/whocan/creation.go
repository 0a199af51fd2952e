package whocan

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
)

const (
	rolePrefix = "auth/token/create/"
	maxVia     = 10
)

// creationRequests returns a request for each path that creates tokens, with the capabilities that matter there.
func creationRequests(s *state.State) []request {
	const need = policy.Update | policy.Sudo
	all := []request{{path: "auth/token/create", need: need}, {path: "auth/token/create-orphan", need: need}}
	for _, name := range s.TokenRoleNames() {
		all = append(all, request{path: rolePrefix + name, need: need})
	}
	return all
}

// choice reports whether a token's creator may choose a policy. The creator can pick any subset of those policies,
// and so can leave out one that denies access.
type choice func(name string) bool

func (c choice) includesAll(names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return !c(name) })
}

// endpoint is a path that creates tokens. A caller who may make its request chooses among the policies that it offers.
// If its role lists no allowed policies, that request needs sudo, and other callers choose among their own policies.
type endpoint struct {
	request
	role  *authstate.TokenRole // empty for a path without a role
	users [][]string           // the smallest sets of policies that allow the request
	reach operationSet         // what its tokens and their descendants can do
}

func (p *endpoint) listsPolicies() bool { return len(p.role.Allowed)+len(p.role.AllowedGlobs) != 0 }

func (p *endpoint) offers(name string) bool {
	if p.listsPolicies() {
		return auth.RoleOffers(p.role, name)
	}
	return !auth.RoleDisallows(p.role, name)
}

// gain is the access that a caller can add to its own by creating tokens.
type gain struct {
	operations operationSet
	via        []string // paths of the first step
}

func (g *gain) add(path string, operations operationSet) {
	g.operations |= operations
	if operations != 0 && len(g.via) < maxVia {
		g.via = append(g.via, path)
	}
}

// creation follows the rules of auth.Service.CreateToken. It ignores the root policy, which only root can pass on.
type creation struct {
	*evaluator
	endpoints []*endpoint
	byRole    map[string]*endpoint // token role → its endpoint
	granting  [][]string           // the smallest sets of policies that may allow something on the target
	gains     map[string]gain      // policy names joined by zero bytes → their gain
}

func newCreation(e *evaluator) *creation {
	c := &creation{evaluator: e, byRole: map[string]*endpoint{}, gains: map[string]gain{}}
	for _, name := range e.relevant {
		c.granting = append(c.granting, []string{name})
	}
	for _, r := range e.requests {
		if r.need.Has(policy.Sudo) {
			c.granting = append(c.granting, e.smallestSets(e.relevant, r)...)
		}
	}

	for _, r := range creationRequests(e.state) {
		p := &endpoint{request: r, role: new(authstate.TokenRole)}
		if name, ok := strings.CutPrefix(r.path, rolePrefix); ok {
			p.role = e.state.TokenRole(name)
			c.byRole[name] = p
		}
		if p.listsPolicies() {
			p.need = policy.Update
		}
		p.users = e.smallestSets(e.creators, p.request)
		p.reach = c.rightsOfChoice(p.offers).operations
		c.endpoints = append(c.endpoints, p)
	}

	c.followChains()
	return c
}

// followChains extends the reach of each endpoint to the tokens that its tokens can create, at any depth. It ends
// even if roles lead to each other, because a reach only grows.
func (c *creation) followChains() {
	for grown := true; grown; {
		grown = false
		for _, p := range c.endpoints {
			if g := c.gainOfChild(p, p.offers, p.reach); g.operations != 0 {
				p.reach |= g.operations
				grown = true
			}
		}
	}
}

// rightsOfChoice adds up the rights of all tokens that can be made from the policies.
func (c *creation) rightsOfChoice(policies choice) rights {
	if c.ctx.Err() != nil {
		return rights{}
	}

	var all rights
	for _, set := range c.granting {
		if policies.includesAll(set) {
			r := c.rightsOf(set...)
			all.operations |= r.operations
			all.policies = append(all.policies, r.policies...)
		}
	}

	// One policy can also lift the restriction that another puts on a second path to the same endpoint.
	together := slices.DeleteFunc(slices.Clone(c.relevant), func(name string) bool { return !policies(name) })
	return all.with(c.rightsOf(together...))
}

// gainOfChild returns what a token from an endpoint can gain beyond known, if its creator chooses its policies.
func (c *creation) gainOfChild(from *endpoint, policies choice, known operationSet) (g gain) {
	canCreate := from.role.Uses == 0 && from.role.TokenType != authstate.BatchType
	if !canCreate || c.ctx.Err() != nil {
		return g
	}

	for _, p := range c.endpoints {
		if added := p.reach &^ known; added != 0 && slices.ContainsFunc(p.users, policies.includesAll) {
			g.add(p.path, added)
		}
	}
	return g
}

// ofTokenRole returns what the allowed policies of a token role grant, and what they gain by creating tokens.
func (c *creation) ofTokenRole(name string) (rights, gain) {
	p := c.byRole[name]
	if !p.listsPolicies() {
		return rights{}, gain{}
	}
	r := c.rightsOfChoice(p.offers)
	return r, c.gainOfChild(p, p.offers, r.operations)
}

func (c *creation) isCreator(name string) bool {
	_, found := slices.BinarySearch(c.creators, name)
	return found
}

// gainOfToken returns the gain of a service token that has exactly the named policies, and no limit on its uses.
func (c *creation) gainOfToken(names []string) gain {
	if !slices.ContainsFunc(names, c.isCreator) || c.ctx.Err() != nil {
		return gain{}
	}
	set := strings.Join(names, "\x00")
	g, cached := c.gains[set]
	if cached {
		return g
	}

	caller := c.caller(names)
	direct := c.rightsOf(names...).operations
	for _, p := range c.endpoints {
		switch {
		case caller.Allow(p.path, p.need):
			g.add(p.path, p.reach&^direct)
		case caller.Allow(p.path, policy.Update):
			own := func(name string) bool { return slices.Contains(names, name) && p.offers(name) }
			reach := c.rightsOfChoice(own).operations | c.gainOfChild(p, own, direct).operations
			g.add(p.path, reach&^direct)
		}
	}

	c.gains[set] = g
	return g
}
