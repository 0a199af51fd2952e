package external

import (
	"context"
	"strings"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Method implements auth.Method for one type of mount. A method's service embeds it. It is safe for
// concurrent use.
//
// Several methods take rest, the call's path below the mount, such as "config". The mount is what
// precedes it, which ties an operation to the path that policy allowed.
type Method struct {
	node  *node.Node
	auth  *auth.Service
	typ   string
	roles string // the path of the roles below a mount

	history History
}

// New returns the shared part of the method of type typ, whose roles are below the path roles, such as "role".
func New(n *node.Node, logins *auth.Service, typ, roles string, history History) *Method {
	return &Method{node: n, auth: logins, typ: typ, roles: roles, history: history}
}

// Type implements auth.Method.
func (x *Method) Type() string { return x.typ }

// Role implements auth.Method.
func (x *Method) Role(c *node.Call, m *mounts.Mount, name string) (*auth.Role, stored.Basis) {
	r := c.View.ExternalRole(m.RoleName(name))
	if r == nil {
		return nil, stored.Basis{}
	}
	return &auth.Role{Name: r.Name, TokenSettings: r.TokenSettings}, c.View.RenewalBasis(m, r)
}

// Mount returns the mount that precedes rest in the call's path. Error: errs.NoMount.
func (x *Method) Mount(c *node.Call, rest string) (*mounts.Mount, error) {
	return x.auth.Mount(c, x, mountPath(c, rest))
}

func mountPath(c *node.Call, rest string) string {
	return strings.TrimSuffix(strings.TrimSuffix(c.Path, "/"), "/"+rest)
}

// operation returns the operation with a name such as "config/read" below the method's type.
func (x *Method) operation(name string, need policy.Capability) node.Operation {
	return node.Operation{Name: "auth/" + x.typ + "/" + name, Need: need}
}

// ReadConfig calls read with the mount's settings, which are nil if none were written. operation is a
// name such as "config/read". Errors: errs.NoMount, and that of read.
func (x *Method) ReadConfig(c *node.Call, rest, operation string, need policy.Capability, read func(*authstate.ExternalConfig) error) error {
	return x.node.Read(c, x.operation(operation, need), func(a *gate.Admission) error {
		m, err := x.Mount(c, rest)
		if err != nil {
			return err
		}
		a.Note("mount", m.Name())
		return read(c.View.ExternalConfig(m))
	})
}

// WriteConfig stores the mount's settings as change leaves them. change runs after the policy check and
// gets a shallow copy, so it must replace the part that it changes. Errors: errs.NoMount, and that of change.
func (x *Method) WriteConfig(ctx context.Context, c *node.Call, rest, operation string, need policy.Capability, change func(*gate.Admission, *authstate.ExternalConfig) error) error {
	_, err := x.node.Write(ctx, c, x.operation(operation, need), func(a *gate.Admission) (state.Command, error) {
		m, err := x.Mount(c, rest)
		if err != nil {
			return nil, err
		}
		a.Note("mount", m.Name())
		config, old := authstate.ExternalConfig{Mount: m.UUID}, c.View.ExternalConfig(m)
		if old != nil {
			config = *old
		}
		if err := change(a, &config); err != nil {
			return nil, err
		}
		warnIfRuleBreaks(c, m, &config, "", nil)
		end := old != nil && narrowsTrust(old.JWT, config.JWT) && endsUnproven(c, m, "")
		jwt.WarnOfForeignIssuer(c, &config)
		x.noteConfigChange(a, old, &config)
		return &authstate.PutExternalConfig{Config: config, Basis: stored.BasedOn(old), EndUnproven: end}, nil
	})
	return err
}
