package approle

import (
	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/quota"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Service is the AppRole method, for all its mounts. It is safe for concurrent use.
type Service struct {
	node  *node.Node
	auth  *auth.Service
	quota *quota.Service
}

// New returns the AppRole method for n.
func New(n *node.Node, logins *auth.Service, limits *quota.Service) *Service {
	return &Service{node: n, auth: logins, quota: limits}
}

// Type implements auth.Method.
func (*Service) Type() string { return mounts.AppRoleMount }

// Role implements auth.Method.
func (*Service) Role(c *node.Call, m *mounts.Mount, name string) (*auth.Role, stored.Basis) {
	r := c.View.AppRole(m.RoleName(name))
	if r == nil {
		return nil, stored.Basis{}
	}
	return &auth.Role{Name: r.Name, TokenSettings: r.TokenSettings}, stored.BasedOn(r)
}

// mountPath returns the path of the mount that the call names, whether or not it exists.
func mountPath(c *node.Call) string {
	path, _, _ := mountpath.CutAppRole(c.Path)
	return path
}

// mount returns the mount that the call names, or errs.NoMount.
func (s *Service) mount(c *node.Call) (*mounts.Mount, error) { return s.auth.Mount(c, s, mountPath(c)) }

// findRole returns a role of the call's mount, or nil, and the name under which it is stored.
// Error: errs.NoMount.
func (s *Service) findRole(c *node.Call, name string) (role *authstate.AppRole, storedName string, err error) {
	m, err := s.mount(c)
	if err != nil {
		return nil, "", err
	}
	return c.View.AppRole(m.RoleName(name)), m.RoleName(name), nil
}

// existingRole is like findRole, but returns errs.NotFound for a missing role.
func (s *Service) existingRole(c *node.Call, name string) (*authstate.AppRole, error) {
	role, _, err := s.findRole(c, name)
	if err == nil && role == nil {
		err = roleNotFound(name)
	}
	return role, err
}

// mountOf returns the mount of a stored role.
func mountOf(c *node.Call, role *authstate.AppRole) *mounts.Mount {
	uuid, _ := mounts.CutRoleName(role.Name)
	return c.View.Mounts().Find(uuid)
}

// shortName returns a role's name within its mount.
func shortName(role *authstate.AppRole) string {
	_, name := mounts.CutRoleName(role.Name)
	return name
}
