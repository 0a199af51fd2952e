package external

import (
	"cmp"
	"context"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

// findRole returns the mount that the call's path names, and its role or nil. Error: errs.NoMount.
func (x *Method) findRole(c *node.Call, name string) (*mounts.Mount, *authstate.ExternalRole, error) {
	m, err := x.Mount(c, x.roles+"/"+name)
	if err != nil {
		return nil, nil, err
	}
	return m, c.View.ExternalRole(m.RoleName(name)), nil
}

// ReadRole returns a role, which must not be modified. The caller needs the read capability. Error: errs.NotFound.
func (x *Method) ReadRole(c *node.Call, name string) (role *authstate.ExternalRole, err error) {
	err = x.node.Read(c, x.operation("role/read", policy.Read), func(a *gate.Admission) (err error) {
		var m *mounts.Mount
		if m, role, err = x.findRole(c, name); err != nil {
			return err
		}
		noteRole(a, m, name)
		if role == nil {
			return errs.NotFound
		}
		return nil
	})
	return role, err
}

// ListRoles returns the names of the roles in sorted order, or errs.NotFound if there are none. The
// caller needs the list capability.
func (x *Method) ListRoles(c *node.Call) ([]string, error) {
	op := x.operation("role/list", policy.List)
	return x.auth.ListNames(c, op, func(a *gate.Admission) (names []string, _ error) {
		m, err := x.Mount(c, x.roles)
		if err != nil {
			return nil, err
		}
		a.Note("mount", m.Name())

		for _, r := range c.View.ExternalRoles(m) {
			names = append(names, r.ShortName())
		}
		return names, nil
	})
}

// WriteRole creates or updates a role, and reopens one that a restore closed. It applies the token
// settings, and change applies the method's rule. change gets a shallow copy, whose rule is nil for a new
// role, so it must replace the rule. The caller needs the create capability for a new role and update
// for an existing one, and can then obtain every policy except root. An update that widens the role's
// bindings gets a warning.
func (x *Method) WriteRole(ctx context.Context, c *node.Call, name string, req wire.TokenSettings, bindings Bindings, change func(*gate.Admission, *mounts.Mount, *authstate.ExternalRole) error) error {
	op := x.operation("role/write", 0)
	unlock, err := x.node.LockToWrite(ctx, c, op.Name, c.Path, policy.Update, policy.Create)
	if err != nil {
		return err
	}
	defer unlock()
	field.ResolveOlderNames(c, &req)
	m, old, noMount := x.findRole(c, name)
	op.Need = field.WriteCapability(c, old != nil)
	_, err = x.node.Write(ctx, c, op, func(a *gate.Admission) (state.Command, error) {
		if noMount != nil || gate.LooksSecret(name) {
			return nil, cmp.Or(noMount, field.ErrSecretName)
		}
		noteRole(a, m, name)
		r := authstate.ExternalRole{Name: m.RoleName(name)}
		if old != nil {
			r = *old
			r.Closed = false
		}
		if err := change(a, m, &r); err != nil {
			return nil, err
		}
		c.WarnMinor(auth.FractionWarnings(&req)...)
		err := x.auth.ChangeRole(ctx, c, a, m, &r.TokenSettings, req)
		c.Warn(widening(old, &r, bindings)...)
		warnIfRuleBreaks(c, m, c.View.ExternalConfig(m), name, &r)
		end := err == nil && narrows(old, &r, bindings) && endsUnproven(c, m, name)
		if err == nil {
			x.noteRoleChange(a, old, &r)
		}
		return &authstate.PutExternalRole{Role: r, Basis: stored.BasedOn(old), EndUnproven: end}, err
	})
	return err
}

// DeleteRole removes a role. A missing role is not an error. Its tokens stay valid until they expire,
// but cannot be renewed. The caller needs the delete capability.
func (x *Method) DeleteRole(ctx context.Context, c *node.Call, name string) error {
	_, err := x.node.Write(ctx, c, x.operation("role/delete", policy.Delete), func(a *gate.Admission) (state.Command, error) {
		m, r, err := x.findRole(c, name)
		if err != nil {
			return nil, err
		}
		noteRole(a, m, name)
		c.WarnIfGone(r == nil, "role")
		warnIfRuleBreaks(c, m, c.View.ExternalConfig(m), name, nil)
		x.noteRoleChange(a, r, nil)
		return &authstate.DeleteExternalRole{Name: m.RoleName(name)}, nil
	})
	return err
}

func noteRole(a *gate.Admission, m *mounts.Mount, name string) {
	a.Note("mount", m.Name())
	a.Note("role", name)
}

// Describe returns the part of a role's response data that all methods share.
func Describe(r *authstate.ExternalRole) wire.TokenSettingsData {
	data := auth.DescribeTokens(&r.TokenSettings)
	data.Closed = r.Closed
	return data
}
