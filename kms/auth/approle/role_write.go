package approle

import (
	"cmp"
	"context"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// WriteRole creates or updates a role. Existing secret ids and tokens are unchanged, but the new
// address and lifetime limits apply to later logins and renewals. The caller needs the create
// capability for a new role and update for an existing one.
//
// A caller who can write a role and create secret ids for it can obtain every policy except root,
// and can impersonate any application.
func (s *Service) WriteRole(ctx context.Context, c *node.Call, name string, req wire.AppRoleRequest) error {
	const operation = "auth/approle/role/write"
	if err := checkSupported(&req); err != nil {
		s.node.Reject(c.Origin, c, err)
		return err
	}
	field.ResolveOlderNames(c, &req)
	unlock, err := s.node.LockToWrite(ctx, c, operation, "auth/approle/role/"+name, policy.Update, policy.Create)
	if err != nil {
		return err
	}
	defer unlock()
	old, storedName, noMount := s.findRole(c, name)
	return s.putRole(ctx, c, node.Operation{Name: operation, Need: field.WriteCapability(c, old != nil)}, name, old, req, func() (*authstate.AppRole, error) {
		if gate.LooksSecret(name) || noMount != nil {
			return nil, cmp.Or(noMount, field.ErrSecretName)
		}
		return &authstate.AppRole{Name: storedName, RoleID: random.UUID()}, nil
	})
}

// changeRole updates an existing role and never creates one. The last argument is the error to
// return if the role does not exist; pass nil to ignore that case.
func (s *Service) changeRole(ctx context.Context, c *node.Call, op node.Operation, name string, req wire.AppRoleRequest, missing error) error {
	unlock, err := s.node.LockToWrite(ctx, c, op.Name, "auth/approle/role/"+name, op.Need)
	if err != nil {
		return err
	}
	defer unlock()
	old, _, noMount := s.findRole(c, name)
	return s.putRole(ctx, c, op, name, old, req, func() (*authstate.AppRole, error) { return nil, cmp.Or(noMount, missing) })
}

// putRole applies a request to a role and stores the result. If the role does not exist yet (old
// == nil), the callback supplies its initial value. Nothing is written if the callback returns no
// role.
func (s *Service) putRole(ctx context.Context, c *node.Call, op node.Operation, name string, old *authstate.AppRole, req wire.AppRoleRequest, fresh func() (*authstate.AppRole, error)) error {
	_, err := s.node.Write(ctx, c, op, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"role": name}
		from := old
		if old == nil {
			var err error
			if from, err = fresh(); err != nil || from == nil {
				c.WarnIfGone(err == nil, "role")
				return nil, err
			}
		}
		role := *from
		c.WarnMinor(auth.FractionWarnings(&req)...)
		if err := s.apply(ctx, c, a, &role, &req); err != nil {
			return nil, err
		}
		field.WarnOfEmptied(c, secretLimits(from), secretLimits(&role))
		noteChange(a, old, &role)
		return &authstate.PutAppRole{Role: role, Basis: stored.BasedOn(old)}, nil
	})
	return err
}

func roleNotFound(name string) error {
	return errs.Errorf(errs.NotFound, "role %s does not exist", stateerr.Quote(name))
}

// apply validates a request and makes its changes to role.
func (s *Service) apply(ctx context.Context, c *node.Call, a *gate.Admission, role *authstate.AppRole, r *wire.AppRoleRequest) error {
	err := cmp.Or(
		setRoleID(c, role, r.RoleID),
		field.SetBounds(&role.SecretCIDRs, "secret_id_bound_cidrs", r.SecretIDBoundCIDRs),
		field.SetSeconds(&role.SecretTTL, "secret_id_ttl", r.SecretIDTTL),
		field.SetUses(&role.SecretUses, "secret_id_num_uses", r.SecretIDNumUses),
	)
	if err != nil {
		return err
	}
	field.SetBool(&role.NoSecretID, r.BindSecretID, false)
	bound := role.TokenCIDRs
	if r.TokenBoundCIDRs != nil {
		bound = r.TokenBoundCIDRs
	}
	if role.NoSecretID && len(role.SecretCIDRs) == 0 && len(bound) == 0 {
		return field.Errorf("bind_secret_id", "at least one constraint should be enabled on the role: bind_secret_id, secret_id_bound_cidrs or token_bound_cidrs")
	}
	switch m := mountOf(c, role); {
	case role.NoSecretID && (role.SecretTTL != 0 || role.SecretUses != 0):
		c.WarnMinor("secret_id_ttl and secret_id_num_uses have no effect while bind_secret_id is false")
	case clock.Seconds(role.SecretTTL) > auth.LongestTTL(m):
		c.WarnMinor(auth.CutByMount("secret_id_ttl", clock.Seconds(role.SecretTTL), m))
	}
	var tokens wire.TokenSettings
	field.Copy(&tokens, r)
	return s.auth.ChangeRole(ctx, c, a, mountOf(c, role), &role.TokenSettings, tokens)
}

func setRoleID(c *node.Call, role *authstate.AppRole, id wire.String) error {
	if !id.Set {
		return nil
	}
	if !printableASCII(id.Value, credential.MaxRoleID) || gate.LooksSecret(id.Value) {
		return field.Errorf("role_id", "role_id must be 1 to %d printable ASCII characters without spaces, and must "+
			"not look like a token, a secret ID or a share, because it is not kept secret", credential.MaxRoleID)
	}
	if holder := c.View.AppRoleByID(id.Value); holder != nil && mountOf(c, holder) != mountOf(c, role) {
		return field.Errorf("role_id", "role_id already in use at another auth method: role IDs are unique across "+
			"mounts, so choose another")
	}
	role.RoleID = id.Value
	return nil
}

// printableASCII reports whether s is 1 to limit bytes of printable ASCII without spaces.
func printableASCII(s string, limit int) bool {
	if s == "" || len(s) > limit {
		return false
	}
	return strings.IndexFunc(s, func(r rune) bool { return r <= ' ' || r > '~' }) < 0
}

// checkSupported rejects Vault role options that Signet does not implement.
func checkSupported(req *wire.AppRoleRequest) error {
	if req.LocalSecretIDs.Value {
		return errs.InField("local_secret_ids", errs.Rephrase(errs.Unsupported, "local_secret_ids is not supported: secret IDs are always replicated"))
	}
	return nil
}

// secretLimits returns the limits on a role's secret IDs.
func secretLimits(r *authstate.AppRole) field.Limits {
	return field.Limits{
		"secret_id_ttl":         r.SecretTTL != 0,
		"secret_id_num_uses":    r.SecretUses != 0,
		"secret_id_bound_cidrs": len(r.SecretCIDRs) != 0,
	}
}
