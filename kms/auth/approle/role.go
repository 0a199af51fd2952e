package approle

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
)

// ReadRole describes a role. The caller needs the read capability. Error: errs.NotFound.
func (s *Service) ReadRole(c *node.Call, name string) (wire.AppRoleData, error) {
	r, err := s.readRole(c, name)
	return describeRole(&r), err
}

func describeRole(r *authstate.AppRole) wire.AppRoleData {
	data := wire.AppRoleData{
		BindSecretID: !r.NoSecretID, SecretIDBoundCIDRs: r.SecretCIDRs, SecretIDNumUses: r.SecretUses, SecretIDTTL: r.SecretTTL,
	}
	field.Copy(&data, new(auth.DescribeTokens(&r.TokenSettings)))
	return data
}

// ReadRoleID returns a role's id. The caller needs the read capability. Error: errs.NotFound.
func (s *Service) ReadRoleID(c *node.Call, name string) (wire.RoleIDData, error) {
	r, err := s.readRole(c, name)
	return wire.RoleIDData{RoleID: r.RoleID}, err
}

func (s *Service) readRole(c *node.Call, name string) (authstate.AppRole, error) {
	var role authstate.AppRole
	err := s.node.Read(c, node.Operation{Name: "auth/approle/role/read", Need: policy.Read}, func(a *gate.Admission) error {
		a.Record.Fields = map[string]string{"role": name}
		r, _, err := s.findRole(c, name)
		if r == nil {
			return cmp.Or[error](err, errs.NotFound)
		}
		role = *r
		return nil
	})
	return role, err
}

// ListRoles returns the names of the roles in sorted order, or errs.NotFound if there are none.
// The caller needs the list capability.
func (s *Service) ListRoles(c *node.Call) ([]string, error) {
	op := node.Operation{Name: "auth/approle/role/list", Need: policy.List}
	return s.auth.ListNames(c, op, func(*gate.Admission) ([]string, error) {
		m, err := s.mount(c)
		if err != nil {
			return nil, err
		}
		return c.View.AppRoleNames(m), nil
	})
}

// DeleteRole removes a role and its secret ids. A missing role is not an error. Tokens issued
// through the role remain valid until they expire, but cannot be renewed. The caller needs the
// delete capability.
func (s *Service) DeleteRole(ctx context.Context, c *node.Call, name string) error {
	const operation = "auth/approle/role/delete"
	unlock, err := s.node.LockToWrite(ctx, c, operation, "auth/approle/role/"+name, policy.Delete)
	if err != nil {
		return err
	}
	defer unlock()
	_, err = s.node.Write(ctx, c, node.Operation{Name: operation, Need: policy.Delete}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"role": name}
		r, storedName, err := s.findRole(c, name)
		c.WarnIfGone(r == nil, "role")
		noteChange(a, r, nil)
		return &authstate.DeleteAppRole{Name: storedName}, err
	})
	return err
}

// Refuse rejects an invalid AppRole request and records the rejection in the audit log. It
// returns err, or errs.PermissionDenied if the caller may not make the request at all.
func (s *Service) Refuse(c *node.Call, err error) error {
	need := policy.Update
	if c.Method == "DELETE" {
		need = policy.Delete
	}
	return s.node.Refuse(c, node.Operation{Name: "auth/approle/role/refuse", Need: need}, err)
}
