package auth

import (
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// grantable returns the sorted policies for a new token, or an error if the caller may not grant
// them. The rules are:
//   - With a role that lists allowed policies, the caller can grant those without holding them.
//   - Otherwise the caller can grant its own policies, or any policy if it has sudo on the path.
//   - The role's disallowed policies are always refused.
//   - Only a root token can grant the root policy, and never through a glob.
func grantable(c *node.Call, req *TokenRequest, role *authstate.TokenRole) ([]string, error) {
	if role == nil {
		role = &authstate.TokenRole{}
	}
	listed := len(role.Allowed)+len(role.AllowedGlobs) != 0
	requested := field.WithoutBlanks(req.Policies)
	if requested == nil {
		if requested = c.Caller.Policies; listed {
			requested = role.Allowed
		}
	}
	set := map[string]bool{}
	for _, name := range requested {
		name, err := policy.CanonicalName(name)
		if err != nil {
			return nil, errs.InField("policies", fmt.Errorf("%w: %w", errs.BadRequest, err))
		}
		if gate.LooksSecret(name) {
			return nil, errs.InField("policies", fmt.Errorf("%w: a policy's name looks like a token or a share, and would appear in every audit record of the new token", errs.BadRequest))
		}
		set[name] = true
	}
	applyDefaultPolicy(c, req, role, set)
	for name := range set {
		if err := checkGrant(c, role, listed, name); err != nil {
			return nil, errs.InField("policies", err)
		}
	}
	if len(set) == 0 {
		return nil, errs.InField("policies", fmt.Errorf("%w: a token needs at least one policy", errs.BadRequest))
	}
	policies := make([]string, 0, len(set))
	for name := range set {
		policies = append(policies, name)
	}
	slices.Sort(policies)
	return policies, nil
}

// applyDefaultPolicy adds "default" to the new token's policy set, or removes it, before grantable
// checks the set. Normally "default" is added unless the request or the role opts out.
//
// If the caller does not hold "default" itself, the policy is added in only two cases: the role
// lists allowed policies, or the caller has sudo and names the token's policies explicitly.
func applyDefaultPolicy(c *node.Call, req *TokenRequest, role *authstate.TokenRole, set map[string]bool) {
	listed := len(role.Allowed)+len(role.AllowedGlobs) != 0
	has := listed || req.Policies != nil && maySudo(c) || slices.Contains(c.Caller.Policies, policy.DefaultName)
	switch {
	case req.NoDefaultPolicy, role.NoDefault && req.Policies == nil && !slices.Contains(role.Allowed, policy.DefaultName):
		delete(set, policy.DefaultName)
	case role.NoDefault, set[policy.RootName], disallows(role, policy.DefaultName):
	case has:
		set[policy.DefaultName] = true
	}
}

func maySudo(c *node.Call) bool { return c.Caller.Capabilities(c.Path).Has(policy.Sudo) }

func checkGrant(c *node.Call, role *authstate.TokenRole, listed bool, name string) error {
	switch {
	case name == policy.RootName && !c.Caller.Root:
		return errs.Errorf(errs.BadRequest, "root tokens may not be created without parent token being root")
	case disallows(role, name):
		return errs.Errorf(errs.BadRequest, "token policy %s is disallowed by this role", stateerr.Quote(name))
	case listed && !allows(role, name):
		return errs.Errorf(errs.BadRequest, "token policies must be a subset of those that the role allows, and %s is not", stateerr.Quote(name))
	case !listed && !maySudo(c) && !slices.Contains(c.Caller.Policies, name):
		return errs.Errorf(errs.BadRequest, "child policies must be subset of parent, and %s is not; a role can grant others if it lists them in allowed_policies or allowed_policies_glob", stateerr.Quote(name))
	}
	return nil
}

// allows reports whether the role's lists of allowed policies permit the named policy. The
// "default" policy is permitted unless the role opts out.
func allows(role *authstate.TokenRole, name string) bool {
	switch {
	case slices.Contains(role.Allowed, name):
		return true
	case name == policy.RootName:
		return false
	case name == policy.DefaultName && !role.NoDefault:
		return true
	}
	return AnyGlob(role.AllowedGlobs, name)
}

func disallows(role *authstate.TokenRole, name string) bool {
	return slices.Contains(role.Disallowed, name) || AnyGlob(role.DisallowedGlobs, name)
}

// AnyGlob reports whether one of the globs matches all of name. A '*' stands for any text, slashes included.
func AnyGlob(globs []string, name string) bool {
	return slices.ContainsFunc(globs, func(glob string) bool { return matchGlob(glob, name) })
}

// matchGlob reports whether glob matches all of name. A '*' in any position matches zero or more
// characters; everything else is literal.
func matchGlob(glob, name string) bool {
	parts := strings.Split(glob, "*")
	first, last := parts[0], parts[len(parts)-1]
	if len(parts) == 1 {
		return glob == name
	}
	rest, ok := strings.CutPrefix(name, first)
	if !ok {
		return false
	}
	// Find the literal parts between the wildcards in order. Taking the first occurrence of each is
	// safe, because it leaves the most text for the later parts.
	for _, part := range parts[1 : len(parts)-1] {
		_, after, found := strings.Cut(rest, part)
		if !found {
			return false
		}
		rest = after
	}
	return strings.HasSuffix(rest, last)
}

// checkCreator refuses the callers that cannot create tokens.
func checkCreator(c *node.Call) error {
	switch {
	case c.UseConsumed:
		return errs.Errorf(errs.BadRequest, "restricted use token cannot generate child tokens: use a token without num_uses")
	case c.Token.Batch() != nil:
		return errBatchCreates
	}
	return nil
}

// checkSudo rejects the orphan and period options if they need sudo and the caller lacks it. As in
// Vault, the error is "bad request" rather than "permission denied", since the caller could create
// a token without those options.
func (r *TokenRequest) checkSudo(c *node.Call, role *authstate.TokenRole) error {
	switch {
	case maySudo(c):
	case r.Orphan && !r.OrphanPath && role == nil:
		return errs.WithSubcode(wire.SubcodeNeedsSudo,
			field.Errorf("no_parent", "root or sudo privileges required to create orphan token"))
	case r.Period != 0 && (role == nil || role.Period == 0):
		return errs.WithSubcode(wire.SubcodeNeedsSudo,
			field.Errorf("period", "root or sudo privileges required to create periodic token"))
	}
	return nil
}
