package external

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// warnIfApproversLockedOut warns if an approval rule trusts the mount's logins now, but won't once the mount has config,
// and role has replaced the named role. The name is "" if no role changes, and role is nil if it is deleted. The warning
// names no key, because the caller may not be allowed to list keys.
func warnIfApproversLockedOut(
	c *node.Call, m *mounts.Mount, config *authstate.ExternalConfig, name string, role *authstate.ExternalRole,
) {
	for _, rule := range c.View.Approvals.Rules() {
		if rule.AuthMount != m.UUID {
			continue
		}
		before := c.View.ExternalRole(m.RoleName(rule.Role))
		after := before
		if rule.Role == name {
			after = role
		}
		if rule.Trust == approverTrust(m, c.View.ExternalConfig(m), before) && rule.Trust != approverTrust(m, config, after) {
			c.WarnAs(errs.NeedsAction, "people who log in with the role "+rule.Role+" from now on can't approve "+
				"signatures, because a key's approval rule trusts only the previous login settings; put those settings "+
				"back, or ask to write the rule again while the approvers still have their current tokens")
		}
	}
}

// approverTrust returns the authstate.LoginTrust of a new login to role, or "" if that login could never approve.
func approverTrust(m *mounts.Mount, config *authstate.ExternalConfig, role *authstate.ExternalRole) string {
	if config == nil || config.JWT == nil || role == nil || role.YieldsBatch(m) {
		return ""
	}
	if issuers := config.JWT.PairIssuers(); len(issuers) == 1 {
		return authstate.LoginTrust(config.JWT.For(issuers[0]), role.JWT)
	}
	return authstate.LoginTrust(config.JWT, role.JWT)
}
