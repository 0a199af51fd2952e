package auth

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// AppRoleChange sets what is not nil of a role. A new role has the zero value of the
// rest, a random role id, and wants secret ids.
type AppRoleChange struct {
	RoleID       *string
	Application  *string // "": none
	BindSecretID *bool
	SecretCIDRs  []string // addresses and prefixes
	SecretUses   *int64
	SecretTTL    *time.Duration
	Policies     []string
	NoDefault    *bool
	TTL          *time.Duration
	MaxTTL       *time.Duration
	ExplicitMax  *time.Duration
	Period       *time.Duration
	Uses         *int64
	TokenCIDRs   []string
	TokenType    *string // see setTokenType
}

// WriteAppRole makes a role or changes it. Secret ids and tokens that it gave stay
// as they are, but the address and lifetime limits of the role hold for later logins
// and renewals. It needs create for a new role and update for one that exists.
//
// Whoever may write a role and make secret ids of it gives itself every policy but
// root, and passes for any application.
func (s *Service) WriteAppRole(ctx context.Context, c *node.Call, name string, change AppRoleChange) error {
	const operation = "auth/approle/role/write"
	unlock, err := s.node.LockToWrite(ctx, c, operation, "auth/approle/role/"+name, policy.Update, policy.Create)
	if err != nil {
		return err
	}
	defer unlock()
	old := c.View.AppRole(name)
	return s.putAppRole(ctx, c, node.Verb{Operation: operation, Need: writing(c, old != nil)}, name, old, change, func() (*state.AppRole, error) {
		if gate.LooksSecret(name) {
			return nil, errSecretName
		}
		return &state.AppRole{Name: name, RoleID: random.UUID()}, nil
	})
}

// SetAppRole changes a role that exists, through the path of one of its settings. It
// needs update. errs.NotFound if there is none.
func (s *Service) SetAppRole(ctx context.Context, c *node.Call, name string, change AppRoleChange) error {
	v := node.Verb{Operation: "auth/approle/role/set", Need: policy.Update}
	return s.changeAppRole(ctx, c, v, name, change, noRole(name))
}

// ClearAppRole gives settings of a role that change sets their defaults again. A
// role that does not exist is no error. It needs delete.
func (s *Service) ClearAppRole(ctx context.Context, c *node.Call, name string, change AppRoleChange) error {
	v := node.Verb{Operation: "auth/approle/role/clear", Need: policy.Delete}
	return s.changeAppRole(ctx, c, v, name, change, nil)
}

// changeAppRole changes a role that exists. Error: missing if there is none, which may be
// nil.
func (s *Service) changeAppRole(ctx context.Context, c *node.Call, v node.Verb, name string, change AppRoleChange, missing error) error {
	unlock, err := s.node.LockToWrite(ctx, c, v.Operation, "auth/approle/role/"+name, v.Need)
	if err != nil {
		return err
	}
	defer unlock()
	return s.putAppRole(ctx, c, v, name, c.View.AppRole(name), change, func() (*state.AppRole, error) { return nil, missing })
}

// putAppRole writes a role as change makes it of old, or where that is nil of what fresh
// returns; nothing if that is nil too.
func (s *Service) putAppRole(ctx context.Context, c *node.Call, v node.Verb, name string, old *state.AppRole, change AppRoleChange, fresh func() (*state.AppRole, error)) error {
	_, err := s.node.Write(ctx, c, v, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"role": name}
		from := old
		if old == nil {
			var err error
			if from, err = fresh(); err != nil || from == nil {
				return nil, err
			}
		}
		role := *from
		if err := change.apply(c, &role); err != nil {
			return nil, err
		}
		a.Record.Fields["role_policies"], a.Record.Fields["application"] = strings.Join(role.Policies, ", "), role.Application
		if clock.Seconds(role.MaxTTL) > MaxTTL {
			c.Warnings = append(c.Warnings, fmt.Sprintf("token_max_ttl exceeds the longest lifetime of %s; tokens get no more", MaxTTL))
		}
		warnOfTokenType(c, role.TokenType)
		return &state.PutAppRole{Role: role, Basis: state.BasedOn(old)}, nil
	})
	return err
}

func noRole(name string) error {
	return errs.Errorf(errs.NotFound, "role %s does not exist", state.Quote(name))
}

func (r *AppRoleChange) apply(c *node.Call, role *state.AppRole) error {
	if err := r.applyIdentity(c, role); err != nil {
		return err
	}
	for _, list := range []struct {
		field string
		from  []string
		to    *[]string
	}{{"secret_id_bound_cidrs", r.SecretCIDRs, &role.SecretCIDRs}, {"token_bound_cidrs", r.TokenCIDRs, &role.TokenCIDRs}} {
		if list.from == nil {
			continue
		}
		out, err := canonicalList(list.from, canonicalBound)
		if err != nil {
			return errs.Errorf(errs.BadRequest, "%s: %v", list.field, err)
		}
		*list.to = out
	}
	setBool(&role.NoSecretID, r.BindSecretID, false)
	setBool(&role.NoDefault, r.NoDefault, true)
	if err := r.applyLimits(role); err != nil {
		return err
	}
	if role.NoSecretID && len(role.SecretCIDRs) == 0 && len(role.TokenCIDRs) == 0 {
		return errs.Errorf(errs.BadRequest, "at least one constraint should be enabled on the role: bind_secret_id, secret_id_bound_cidrs or token_bound_cidrs")
	}
	return nil
}

func (r *AppRoleChange) applyIdentity(c *node.Call, role *state.AppRole) error {
	if r.RoleID != nil {
		if !visible(*r.RoleID, credential.MaxRoleID) || gate.LooksSecret(*r.RoleID) {
			return errs.Errorf(errs.BadRequest, "role_id is 1 to %d printable ASCII characters without spaces, and does not look like a token, a secret id or a share: it is no secret", credential.MaxRoleID)
		}
		role.RoleID = *r.RoleID
	}
	if r.Application != nil {
		if *r.Application != "" && c.View.Application(*r.Application) == nil {
			return errs.Errorf(errs.BadRequest, "application: there is none of the name %s; write it first", state.Quote(*r.Application))
		}
		role.Application = *r.Application
	}
	if r.Policies != nil {
		policies, err := loginPolicies("token_policies", r.Policies)
		if err != nil {
			return err
		}
		warnOfPolicies(c, &c.Asides, policies)
		// Kept and shown as they were written, as Vault does, since Terraform compares. A
		// login has them in lower case.
		role.Policies, err = canonicalList(r.Policies, func(name string) (string, error) { return strings.TrimSpace(name), nil })
		if err != nil {
			return errs.Errorf(errs.BadRequest, "token_policies: %v", err)
		}
	}
	return setTokenType(&role.TokenType, r.TokenType)
}

func (r *AppRoleChange) applyLimits(role *state.AppRole) error {
	for _, d := range []struct {
		field string
		from  *time.Duration
		to    *int64
	}{
		{"secret_id_ttl", r.SecretTTL, &role.SecretTTL}, {"token_ttl", r.TTL, &role.TTL}, {"token_max_ttl", r.MaxTTL, &role.MaxTTL},
		{"token_explicit_max_ttl", r.ExplicitMax, &role.ExplicitMax}, {"token_period", r.Period, &role.Period},
	} {
		if d.from == nil {
			continue
		}
		if *d.from < 0 || *d.from > maxExplicit {
			return errs.Errorf(errs.BadRequest, "%s is between 0 and 876000h, not %s", d.field, *d.from)
		}
		*d.to = int64(wholeSeconds(*d.from) / time.Second)
	}
	for _, n := range []struct {
		field string
		from  *int64
		to    *int64
	}{{"secret_id_num_uses", r.SecretUses, &role.SecretUses}, {"token_num_uses", r.Uses, &role.Uses}} {
		if n.from == nil {
			continue
		}
		if *n.from < 0 || *n.from > maxUses {
			return errs.Errorf(errs.BadRequest, "%s is between 0, which is no limit, and %d, not %d", n.field, int64(maxUses), *n.from)
		}
		*n.to = *n.from
	}
	switch {
	case role.MaxTTL != 0 && role.TTL > role.MaxTTL:
		return errs.Errorf(errs.BadRequest, "token_ttl should not be greater than token_max_ttl: %s is more than %s", clock.Seconds(role.TTL), clock.Seconds(role.MaxTTL))
	case clock.Seconds(role.Period) > MaxTTL:
		return errs.Errorf(errs.BadRequest, "token_period is at most %s, not %s", MaxTTL, clock.Seconds(role.Period))
	}
	return nil
}

// visible says whether s is 1 to most bytes of printable ASCII without spaces.
func visible(s string, most int) bool {
	if s == "" || len(s) > most {
		return false
	}
	return strings.IndexFunc(s, func(r rune) bool { return r <= ' ' || r > '~' }) < 0
}
