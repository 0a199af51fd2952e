package auth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

// WriteTokenRole creates or updates a token role. Existing tokens are unaffected. The caller needs
// the create capability for a new role and update for an existing one.
//
// A caller who can write and use a role can obtain every policy except root.
func (s *Service) WriteTokenRole(ctx context.Context, c *node.Call, name string, req wire.TokenRoleRequest) error {
	const operation = "auth/token/roles/write"
	if err := checkTokenRoleSupported(&req); err != nil {
		s.node.Reject(c.Origin, c, err)
		return err
	}
	c.WarnMinor(FractionWarnings(&req)...)
	field.ResolveOlderNames(c, &req)
	unlock, err := s.node.LockToWrite(ctx, c, operation, "auth/token/roles/"+name, policy.Update, policy.Create)
	if err != nil {
		return err
	}
	defer unlock()
	old := c.View.TokenRole(name)
	_, err = s.node.Write(ctx, c, node.Operation{Name: operation, Need: field.WriteCapability(c, old != nil)}, func(a *gate.Admission) (state.Command, error) {
		if gate.LooksSecret(name) {
			return nil, field.Errorf("name", "the role's name looks like a token or a share, and names are visible to anyone who can list them")
		}
		a.Record.Fields = map[string]string{"role": name}
		role := authstate.TokenRole{Name: name}
		if old != nil {
			role = *old
		}
		if err := cmp.Or(applyTokenRole(&req, &role), setAliasMetadata(c, &role.AliasMetadata, req.AliasMetadata)); err != nil {
			return nil, err
		}
		if err := checkBatchTokenRole(ctx, s, c, &role); err != nil {
			return nil, err
		}
		a.Record.Fields["allowed_policies"] = strings.Join(append(slices.Clone(role.Allowed), role.AllowedGlobs...), ", ")
		c.Warn(roleWarnings(&role, tokenMount(c))...)
		c.WarnMinor(overriddenSettings(&role, tokenMount(c))...)
		if req.AllowedPolicies != nil {
			c.WarnMinor(missingPolicies(c, role.Allowed)...)
		}
		if old != nil {
			field.WarnOfEmptied(c, tokenRoleLimits(old), tokenRoleLimits(&role))
		}
		warnOfTokenType(c, role.TokenType)
		noteTokenRole(a, old, &role)
		return &authstate.PutTokenRole{Role: role, Basis: stored.BasedOn(old)}, nil
	})
	return err
}

// checkTokenRoleSupported rejects Vault role options that Signet does not implement.
func checkTokenRoleSupported(req *wire.TokenRoleRequest) error {
	unsupported := func(name, why string) error {
		return errs.InField(name, errs.Rephrase(errs.Unsupported, name+" is not supported"+why))
	}
	switch {
	case len(req.AllowedEntityAliases) != 0:
		return unsupported("allowed_entity_aliases", ": Signet has no entities")
	case req.TokenMaxTTL.Value != 0:
		return unsupported("token_max_ttl", " for token roles; use token_explicit_max_ttl")
	case len(req.TokenPolicies) != 0:
		return unsupported("token_policies", " for token roles; use allowed_policies")
	}
	return nil
}

// allowList drops the empty entries of a list of allowed policies. If there are no others, it keeps them so that they
// are rejected, because a role with an empty list lets the caller grant any of its own policies.
func allowList(list []string) []string {
	if names := field.WithoutBlanks(list); len(names) != 0 {
		return names
	}
	return list
}

func applyTokenRole(r *wire.TokenRoleRequest, role *authstate.TokenRole) error {
	for _, list := range []struct {
		field string
		from  []string
		to    *[]string
		canon func(string) (string, error)
	}{
		{"allowed_policies", allowList(r.AllowedPolicies), &role.Allowed, policy.CanonicalName},
		{"disallowed_policies", r.DisallowedPolicies, &role.Disallowed, policy.CanonicalName},
		{"allowed_policies_glob", allowList(r.AllowedPoliciesGlob), &role.AllowedGlobs, canonicalGlob},
		{"disallowed_policies_glob", r.DisallowedPoliciesGlob, &role.DisallowedGlobs, canonicalGlob},
	} {
		if list.from == nil {
			continue
		}
		out, err := field.CanonicalList(list.from, list.canon)
		if errors.Is(err, policy.ErrName) && !strings.HasSuffix(list.field, "_glob") && strings.Contains(strings.Join(list.from, ""), "*") {
			return errs.InField(list.field, fmt.Errorf("%w: %s: %w; a pattern belongs in %[2]s_glob", errs.BadRequest, list.field, err))
		}
		if err != nil {
			return errs.InField(list.field, fmt.Errorf("%w: %s: %w", errs.BadRequest, list.field, err))
		}
		*list.to = out
	}
	if r.PathSuffix.Set {
		if r.PathSuffix.Value != "" && (!validSuffix(r.PathSuffix.Value) || gate.LooksSecret(r.PathSuffix.Value)) {
			return errs.InField("path_suffix", fmt.Errorf("%w: path_suffix must be 1 to 128 characters of a-z, A-Z, "+
				"0-9, '.', '_' and '-', starting with a letter or a digit", errs.BadRequest))
		}
		role.PathSuffix = r.PathSuffix.Value
	}
	field.SetBool(&role.Orphan, r.Orphan, true)
	field.SetBool(&role.NotRenewable, r.Renewable, false)
	field.SetBool(&role.NoDefault, r.TokenNoDefaultPolicy, true)
	return cmp.Or(
		field.SetBounds(&role.BoundCIDRs, "token_bound_cidrs", r.TokenBoundCIDRs),
		setTokenType(&role.TokenType, r.TokenType),
		field.SetSeconds(&role.TTL, "token_ttl", r.TokenTTL),
		field.SetSeconds(&role.ExplicitMax, "token_explicit_max_ttl", r.TokenExplicitMaxTTL),
		field.SetSeconds(&role.Period, "token_period", r.TokenPeriod),
		field.SetUses(&role.Uses, "token_num_uses", r.TokenNumUses),
	)
}

// canonicalGlob validates and normalizes a policy name that may contain '*' wildcards.
func canonicalGlob(glob string) (string, error) {
	// Replacing each '*' with a letter must give a valid name. This also allows a lone "*".
	if _, err := policy.CanonicalName(strings.ReplaceAll(glob, "*", "x")); err != nil {
		_, err = policy.CanonicalName(glob) // this error quotes what the user wrote
		return "", fmt.Errorf("a pattern must be a policy name with optional '*' wildcards: %w", err)
	}
	return strings.ToLower(strings.Trim(glob, " \t\r\n\v\f")), nil
}

// validSuffix reports whether s is valid as a role's path_suffix. The caller must pass a non-empty
// string.
func validSuffix(s string) bool {
	if len(s) > 128 {
		return false
	}
	return strings.IndexFunc(s, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && r != '.' && r != '_' && r != '-'
	}) < 0 && strings.IndexByte("._-", s[0]) < 0
}

// roleWarnings returns warnings about role settings with surprising effects.
func roleWarnings(r *authstate.TokenRole, m *mounts.Mount) (out []string) {
	longest := LongestTTL(m)
	listed := len(r.Allowed)+len(r.AllowedGlobs) != 0
	if !listed && len(r.Disallowed)+len(r.DisallowedGlobs) != 0 {
		out = append(out, `without allowed policies the role's tokens are limited to their creator's policies; to allow all but the disallowed ones set allowed_policies_glob to "*"`)
	}
	if r.TokenType == authstate.DefaultBatch && r.Uses != 0 {
		out = append(out, "batch tokens don't support token_num_uses, so this role accepts only requests for type=service")
	}
	if clock.Seconds(r.Period) > longest || clock.Seconds(r.TTL) > longest {
		out = append(out, fmt.Sprintf("token_period or token_ttl exceeds the auth method's maximum TTL of %s; "+
			"tokens are capped at that", longest))
	}
	return out
}

// overriddenSettings names the settings of a role that others of its settings, or the mount m, override.
func overriddenSettings(r *authstate.TokenRole, m *mounts.Mount) []string {
	longest := int64(LongestTTL(m) / time.Second) // roleWarnings covers a TTL or period beyond it
	capped := authstate.TokenSettings{TTL: min(r.TTL, longest), Period: min(r.Period, longest), ExplicitMax: r.ExplicitMax}
	out := lifetimeWarnings(&capped, m)
	if i := slices.IndexFunc(r.Allowed, func(name string) bool { return disallows(r, name) }); i >= 0 {
		out = append(out, fmt.Sprintf("the policy %q is both allowed and disallowed, so requests that ask for it, "+
			"or that name no policies, are rejected", r.Allowed[i]))
	}
	if r.Period != 0 && r.NotRenewable {
		out = append(out, "the role's tokens cannot be renewed, so they expire after one token_period")
	}
	return out
}

// ReadTokenRole describes a role. The caller needs the read capability. Error: errs.NotFound.
func (s *Service) ReadTokenRole(c *node.Call, name string) (wire.TokenRoleData, error) {
	var role wire.TokenRoleData
	err := s.node.Read(c, node.Operation{Name: "auth/token/roles/read", Need: policy.Read}, func(*gate.Admission) error {
		r := c.View.TokenRole(name)
		if r == nil {
			return errs.NotFound
		}
		role = describeTokenRole(r)
		return nil
	})
	return role, err
}

func describeTokenRole(r *authstate.TokenRole) wire.TokenRoleData {
	return wire.TokenRoleData{
		Name:                   r.Name,
		AllowedPolicies:        r.Allowed,
		DisallowedPolicies:     r.Disallowed,
		AllowedPoliciesGlob:    r.AllowedGlobs,
		DisallowedPoliciesGlob: r.DisallowedGlobs,
		Orphan:                 r.Orphan,
		Renewable:              !r.NotRenewable,
		PathSuffix:             r.PathSuffix,
		TokenType:              cmp.Or(r.TokenType, authstate.DefaultService),
		TokenTTL:               r.TTL,
		TokenExplicitMaxTTL:    r.ExplicitMax,
		ExplicitMaxTTL:         r.ExplicitMax,
		TokenPeriod:            r.Period,
		Period:                 r.Period,
		TokenNumUses:           r.Uses,
		TokenBoundCIDRs:        r.BoundCIDRs,
		BoundCIDRs:             r.BoundCIDRs,
		TokenNoDefaultPolicy:   r.NoDefault,
		AliasMetadata:          r.AliasMetadata,
	}
}

// ListTokenRoles returns the names of the roles in sorted order, or errs.NotFound if there are
// none. The caller needs the list capability.
func (s *Service) ListTokenRoles(c *node.Call) ([]string, error) {
	op := node.Operation{Name: "auth/token/roles/list", Need: policy.List}
	return s.ListNames(c, op, func(*gate.Admission) ([]string, error) { return c.View.TokenRoleNames(), nil })
}

// DeleteTokenRole removes a role, if it exists. Tokens created with it remain valid until they
// expire, but cannot be renewed. The caller needs the delete capability.
func (s *Service) DeleteTokenRole(ctx context.Context, c *node.Call, name string) error {
	const operation = "auth/token/roles/delete"
	unlock, err := s.node.LockToWrite(ctx, c, operation, "auth/token/roles/"+name, policy.Delete)
	if err != nil {
		return err
	}
	defer unlock()
	_, err = s.node.Write(ctx, c, node.Operation{Name: operation, Need: policy.Delete}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"role": name}
		c.WarnIfGone(c.View.TokenRole(name) == nil, "token role")
		noteTokenRole(a, c.View.TokenRole(name), nil)
		return &authstate.DeleteTokenRole{Name: name}, nil
	})
	return err
}

// tokenRoleLimits returns the limits of a token role.
func tokenRoleLimits(r *authstate.TokenRole) field.Limits {
	return field.Limits{
		"token_ttl":                r.TTL != 0,
		"token_explicit_max_ttl":   r.ExplicitMax != 0,
		"token_period":             r.Period != 0,
		"token_num_uses":           r.Uses != 0,
		"token_no_default_policy":  r.NoDefault,
		"token_bound_cidrs":        len(r.BoundCIDRs) != 0,
		"renewable":                r.NotRenewable,
		"allowed_policies":         len(r.Allowed) != 0,
		"allowed_policies_glob":    len(r.AllowedGlobs) != 0,
		"disallowed_policies":      len(r.Disallowed) != 0,
		"disallowed_policies_glob": len(r.DisallowedGlobs) != 0,
	}
}
