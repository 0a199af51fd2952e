package auth

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/stored"
)

// appRoleMount returns the AppRole mount that the call's path names, or errs.NoMount. Taking it from the
// path ties the operation to the policy that allowed it.
func appRoleMount(c *node.Call) (*stored.Mount, error) {
	path, _, _ := mountpath.CutAppRole(c.Path)
	if m := c.View.Mounts().At(path + "/"); m != nil && m.Type == stored.AppRoleMount {
		c.UsesMount(m)
		return m, nil
	}
	return nil, errs.Errorf(errs.NoMount, "no handler for route: no auth method is enabled at %s/, and approle is the only type that can be", gate.ScrubPath(path))
}

// findRole returns a role of the call's mount, or nil, and the name under which it is stored.
// Error: errs.NoMount.
func findRole(c *node.Call, name string) (role *stored.AppRole, storedName string, err error) {
	m, err := appRoleMount(c)
	if err != nil {
		return nil, "", err
	}
	return c.View.AppRole(m.RoleName(name)), m.RoleName(name), nil
}

// existingRole is like findRole, but returns errs.NotFound for a missing role.
func existingRole(c *node.Call, name string) (*stored.AppRole, error) {
	role, _, err := findRole(c, name)
	if err == nil && role == nil {
		err = roleNotFound(name)
	}
	return role, err
}

// mountOf returns the mount of a stored role.
func mountOf(c *node.Call, role *stored.AppRole) *stored.Mount {
	uuid, _ := stored.CutRoleName(role.Name)
	return c.View.Mounts().Find(uuid)
}

// shortName returns a role's name within its mount.
func shortName(role *stored.AppRole) string {
	_, name := stored.CutRoleName(role.Name)
	return name
}

// loginDisplayName returns the display name of a mount's tokens, which is its path as in Vault.
func loginDisplayName(m *stored.Mount) string {
	return strings.ReplaceAll(strings.TrimPrefix(m.Name(), "auth/"), "/", "-")
}

// longestTTL returns the limit that an auth method sets on the lifetime of its tokens.
func longestTTL(m *stored.Mount) time.Duration { return cmp.Or(clock.Seconds(m.MaxTTL), MaxTTL) }

// defaultTTL returns the lifetime of an auth method's tokens if nothing else sets one.
func defaultTTL(m *stored.Mount) time.Duration {
	return min(cmp.Or(clock.Seconds(m.DefaultTTL), DefaultTTL), longestTTL(m))
}

// tokenMount returns the auth method that creates tokens without a login.
func tokenMount(c *node.Call) *stored.Mount { return c.View.Mounts().Find(stored.TokenMount) }

// roleLabels replaces the stored names of roles with those that people know, and sorts them.
func roleLabels(c *node.Call, names []string) []string {
	for i, name := range names {
		names[i] = c.View.Mounts().RoleLabel(name)
	}
	slices.Sort(names)
	return names
}
