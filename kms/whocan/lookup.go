package whocan

import (
	"maps"
	"slices"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// lookup builds the lists of one result.
type lookup struct {
	*evaluator
	view          *replica.View
	byApplication map[string]rights // application → the rights of its roles; roles fills it in
	creation      *creation
	indirect      []wire.IndirectAccess // policies and roles fill it in
	tokenCaveats  []string              // roles fills it in
}

// list appends e with its rights, if it has any.
func (l *lookup) list(all []wire.AccessEntry, e wire.AccessEntry, r rights) []wire.AccessEntry {
	if r.operations == 0 {
		return all
	}
	e.Operations, e.Policies = l.names(r.operations), r.policies
	return append(all, e)
}

// listIndirect notes what e gains with other credentials, if anything.
func (l *lookup) listIndirect(kind string, e wire.AccessEntry, g gain) {
	if g.operations != 0 {
		e.Operations = l.names(g.operations)
		l.indirect = append(l.indirect, wire.IndirectAccess{Kind: kind, AccessEntry: e, Via: g.via})
	}
}

// tokenCaveat adds a caveat that affects only the count of tokens.
func (l *lookup) tokenCaveat(text string) {
	l.caveat(text)
	if !slices.Contains(l.tokenCaveats, text) {
		l.tokenCaveats = append(l.tokenCaveats, text)
	}
}

func (l *lookup) blocked(application string) bool {
	return application != "" && access.CheckApplication(l.view, application) != nil
}

func (l *lookup) policies() (all []wire.AccessEntry) {
	for _, name := range l.relevant {
		all = l.list(all, wire.AccessEntry{Name: name}, rights{operations: l.rightsOf(name).operations})
	}
	for _, name := range slices.Sorted(maps.Keys(l.creation.creators)) {
		l.listIndirect("policy", wire.AccessEntry{Name: name}, l.creation.gainOfToken([]string{name}, true))
	}
	return all
}

func (l *lookup) roles() (all []wire.AccessEntry) {
	for _, m := range l.view.Mounts().All() {
		add := func(name string, s *authstate.TokenSettings, r rights, g gain, closed bool) {
			if r.operations|g.operations != 0 && s.YieldsBatch(m) {
				l.tokenCaveat("a role at " + m.Name() + " issues batch tokens, which aren't stored and can't be counted")
			}
			if s.Application != "" {
				l.byApplication[s.Application] = l.byApplication[s.Application].with(r)
			}
			e := wire.AccessEntry{Name: name, Mount: m.Name(), Type: m.Type, Application: s.Application}
			e.Blocked = closed || l.blocked(s.Application)
			all = l.list(all, e, r)
			l.listIndirect("role", e, g)
		}

		if m.Type == mounts.TokenMount {
			for _, name := range l.view.TokenRoleNames() {
				role, s := l.view.TokenRole(name), new(authstate.TokenSettings)
				if authstate.NamesBatch(role.TokenType) {
					s.TokenType = authstate.BatchType
				}
				r, g := l.creation.ofTokenRole(name)
				add(name, s, r, g, false)
			}
		}
		for _, role := range l.creation.logins[m.UUID] {
			g := l.creation.gainOfToken(role.policies, role.createsTokens())
			add(role.name, role.settings, l.rightsOf(role.policies...), g, role.closed)
		}
	}
	return all
}

// applications must be called after roles. An application without a role has the rights of its own policies.
func (l *lookup) applications() (all []wire.AccessEntry) {
	for _, name := range l.view.ApplicationNames() {
		r, hasRoles := l.byApplication[name]
		if !hasRoles {
			r = l.rightsOf(l.view.Application(name).Policies...)
		}
		all = l.list(all, wire.AccessEntry{Name: name, Blocked: l.blocked(name)}, r)
	}
	return all
}

func (l *lookup) clients() (all []wire.AccessEntry) {
	if l.issuer == "" {
		return nil
	}
	for _, c := range l.view.Grants.Clients(l.issuer) {
		if l.getsTokens(c) {
			all = append(all, wire.AccessEntry{Name: c.Name, Operations: []string{"token"}, Blocked: l.blocked(c.Name)})
		}
	}
	return all
}

// getsTokens reports whether the token endpoint serves a client with one of the target's profiles. A client
// needs a policy to get tokens for itself, but none to get them for its users.
func (l *lookup) getsTokens(c *grant.Client) bool {
	var policies []string
	switch app, role := l.view.Application(c.Name), l.view.AppRole(c.AppRole); {
	case c.Public() && app != nil:
		policies = app.Policies
	case role != nil && role.Application == c.Name && !role.NoSecretID:
		policies = role.LoginPolicies(app)
	default:
		return false
	}
	caller, forUsers := l.caller(policies), c.May(grant.AuthorizationCode) || c.May(grant.RefreshToken)
	caller.Endpoint = "jwt/token/" + l.issuer
	return caller.Allow(caller.Endpoint, policy.Update) && slices.ContainsFunc(c.Profiles, func(name string) bool {
		return slices.Contains(l.profiles, name) && (forUsers || caller.Allow("jwt/sign/"+l.issuer+"/"+name, policy.Update))
	})
}

func (l *lookup) tokens(now int64) wire.AccessTokens {
	out, counts := wire.AccessTokens{ByOperation: map[string]int{}}, map[operationSet]int{}
	out.Total = l.view.CountTokens(func(t *authstate.Token) bool {
		allowed := l.rightsOf(t.Policies...).operations
		gains := l.creation.gainOfToken(t.Policies, t.Uses == 0).operations != 0
		if allowed == 0 && !gains {
			return false
		}
		if t.IsSession() || t.Exhausted() || !access.TokenAlive(l.view, t, now) || l.blocked(t.Application) {
			return false
		}

		if gains {
			out.Indirect++
		}
		if allowed == 0 {
			return false
		}
		if counts[allowed]++; t.Root() {
			out.Root++
		}
		return true
	})
	for _, name := range l.operations {
		out.ByOperation[name] = 0
	}
	for allowed, n := range counts {
		for _, name := range l.names(allowed) {
			out.ByOperation[name] += n
		}
	}
	out.Caveats = l.tokenCaveats
	return out
}
