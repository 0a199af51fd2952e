package auth

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// Limits of a response from PolicyHolders.
const (
	maxHeldPolicies  = 10_000
	maxHoldersOfOne  = 1000 // names in each list, if the request is about one policy
	maxHoldersOfEach = 5    // the same, if it is about all policies
)

// PolicyHolders reports who has the named policy, or each policy if name is empty. It requires read and sudo, because
// the result names roles that the caller may be unable to list.
func (s *Service) PolicyHolders(ctx context.Context, c *node.Call, name string) (wire.PolicyHoldersData, error) {
	var out wire.PolicyHoldersData
	op := node.Operation{Name: "sys/policies/holders", Need: policy.Read | policy.Sudo}
	err := s.node.Read(c, op, func(a *gate.Admission) error {
		if name == "" {
			names := append(c.View.PolicyNames(), policy.RootName)
			slices.Sort(names)
			out.Incomplete = len(names) > maxHeldPolicies
			out.Policies = findHolders(ctx, c, names[:min(len(names), maxHeldPolicies)], maxHoldersOfEach).policies
			return ctx.Err()
		}

		if gate.LooksSecret(name) {
			return errs.Invalid("policy", "looks like a token or a share; pass the name of a policy")
		}
		canonical, err := policy.CanonicalName(name)
		if err != nil {
			return errs.InField("policy", fmt.Errorf("%w: %w", errs.BadRequest, err))
		}

		a.Note("policy", canonical)
		out.Policies = findHolders(ctx, c, []string{canonical}, maxHoldersOfOne).policies
		return ctx.Err()
	})
	return out, err
}

// checkPolicyHolders warns if writing a new policy gives existing callers access. With requireUnused, it rejects the
// write instead. The texts contain only counts, because the writer may not be allowed to list roles.
func checkPolicyHolders(c *node.Call, name string, requireUnused bool) (warnings []string, err error) {
	if c.View.Policy(name) != nil {
		if requireUnused {
			err = errs.Errorf(errs.BadRequest, "a policy named %s already exists; choose another name", name)
		}
		return nil, errs.InField("name", err)
	}

	found := findHolders(context.Background(), c, []string{name}, 0) // a partial count could let the write pass
	held := found.policies[0]
	total := held.Tokens + held.RoleCount + held.ApplicationCount
	if total == 0 {
		return nil, nil
	}

	// A token role that allows a pattern such as * would rule out every name, so it causes only the warning.
	if requireUnused && total > found.byPattern {
		return nil, errs.InField("name", errs.Errorf(errs.BadRequest,
			"the policy name %s is still used by %s, which would get this access too; choose another name",
			name, describeHolders(held)))
	}
	return []string{fmt.Sprintf("the new policy %s immediately applies to %s that already had its name; "+
		"check them with: signet policy holders %[1]s", name, describeHolders(held))}, nil
}

// describeHolders returns a phrase such as "2 tokens and 1 role".
func describeHolders(held wire.PolicyHolders) string {
	var parts []string
	add := func(n int, noun string) {
		if n == 1 {
			parts = append(parts, "1 "+noun)
		} else if n > 1 {
			parts = append(parts, fmt.Sprintf("%d %ss", n, noun))
		}
	}
	add(held.Tokens, "token")
	add(held.RoleCount, "role")
	add(held.ApplicationCount, "application")

	if len(parts) == 3 {
		return fmt.Sprintf("%s, %s, and %s", parts[0], parts[1], parts[2])
	}
	return strings.Join(parts, " and ")
}

// holders collects the holders of some policies in one pass over the state.
type holders struct {
	policies  []wire.PolicyHolders
	byName    map[string]*wire.PolicyHolders // name → its entry in policies
	maxListed int
	byPattern int // how often a token role offers a policy without naming it
}

// findHolders returns a partial result once ctx has ended.
func findHolders(ctx context.Context, c *node.Call, names []string, maxListed int) *holders {
	h := &holders{
		policies:  make([]wire.PolicyHolders, len(names)),
		byName:    map[string]*wire.PolicyHolders{},
		maxListed: maxListed,
	}
	for i, name := range names {
		h.policies[i] = wire.PolicyHolders{Name: name, Exists: name == policy.RootName || c.View.Policy(name) != nil}
		h.byName[name] = &h.policies[i]
	}

	h.addLoginRoles(c)
	h.addTokenRoles(ctx, c)
	h.addApplications(c)
	h.addTokens(c)
	return h
}

func (h *holders) addRole(held *wire.PolicyHolders, m *mounts.Mount, role string) {
	held.RoleCount++
	if held.RoleCount <= h.maxListed {
		held.Roles = append(held.Roles, m.Name()+"/"+role)
	}
}

func (h *holders) addLoginRoles(c *node.Call) {
	for _, m := range c.View.Mounts().All() {
		add := func(role string, s *authstate.TokenSettings) {
			for _, name := range s.LoginPolicies(c.View.Application(s.Application)) {
				if held := h.byName[name]; held != nil {
					h.addRole(held, m, role)
				}
			}
		}

		switch {
		case m.Deleted != 0:
		case m.Type == mounts.AppRoleMount:
			for _, role := range c.View.AppRoleNames(m) {
				add(role, &c.View.AppRole(m.RoleName(role)).TokenSettings)
			}
		case m.IsExternal():
			for _, role := range c.View.ExternalRoles(m) {
				add(role.ShortName(), &role.TokenSettings)
			}
		}
	}
}

func (h *holders) addTokenRoles(ctx context.Context, c *node.Call) {
	for _, roleName := range c.View.TokenRoleNames() {
		if ctx.Err() != nil {
			return
		}

		role := c.View.TokenRole(roleName)
		for name, held := range h.byName {
			if !RoleOffers(role, name) {
				continue
			}
			h.addRole(held, tokenMount(c), roleName)
			if !slices.Contains(role.Allowed, name) {
				h.byPattern++
			}
		}
	}
}

func (h *holders) addApplications(c *node.Call) {
	for _, application := range c.View.ApplicationNames() {
		for _, name := range c.View.Application(application).Policies {
			held := h.byName[name]
			if held == nil {
				continue
			}
			held.ApplicationCount++
			if held.ApplicationCount <= h.maxListed {
				held.Applications = append(held.Applications, application)
			}
		}
	}
}

// addTokens also counts the tokens of blocked applications, which work again when the block is lifted.
func (h *holders) addTokens(c *node.Call) {
	now := c.Now()
	c.View.CountTokens(func(t *authstate.Token) bool {
		for _, name := range t.Policies {
			held := h.byName[name]
			if held != nil && !t.IsSession() && !t.Exhausted() && access.TokenAlive(c.View, t, now) {
				held.Tokens++
			}
		}
		return false
	})
}
