package external

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// warnIfRuleBreaks warns if an approval rule trusts the mount's logins now, but won't once the mount has config,
// and role has replaced the named role. The name is "" if no role changes, and role is nil if it is deleted. The warning
// names no key, because the caller may not be allowed to list keys.
func warnIfRuleBreaks(
	c *node.Call, m *mounts.Mount, config *authstate.ExternalConfig, name string, role *authstate.ExternalRole,
) {
	// breaks reports whether new logins match the pin now, but won't after the write.
	breaks := func(pin *approval.Pin, trustOf trustFunc) bool {
		if pin == nil || pin.AuthMount != m.UUID {
			return false
		}

		before := c.View.ExternalRole(m.RoleName(pin.Role))
		after := before
		if pin.Role == name {
			after = role
		}
		return pin.Trust == trustOf(m, c.View.ExternalConfig(m), before) && pin.Trust != trustOf(m, config, after)
	}

	for _, rule := range c.View.Approvals.Rules() {
		if breaks(rule.ApproverPin(), approverTrust) {
			c.WarnAs(errs.NeedsAction, "people who log in with the role "+rule.Role+" from now on can't approve "+
				"signatures, because a key's approval rule trusts only the previous login settings; put those settings "+
				"back, or ask to write the rule again while the approvers still have their current tokens")
		}
		if breaks(rule.Requester, requesterTrust) {
			c.WarnAs(errs.NeedsAction, "jobs that log in with the role "+rule.Requester.Role+" from now on can't ask "+
				"for signatures, because a key's approval rule pins the previous login settings; put those settings "+
				"back, or ask the approvers to accept the new ones with: signet approval rule request")
		}
	}
}

// A trustFunc returns the authstate.LoginTrust of a new login to a role, or "" if a rule could never accept that login.
type trustFunc func(*mounts.Mount, *authstate.ExternalConfig, *authstate.ExternalRole) string

func approverTrust(m *mounts.Mount, config *authstate.ExternalConfig, role *authstate.ExternalRole) string {
	if role != nil && role.YieldsBatch(m) {
		return ""
	}
	return requesterTrust(m, config, role)
}

func requesterTrust(_ *mounts.Mount, config *authstate.ExternalConfig, role *authstate.ExternalRole) string {
	if config == nil || config.JWT == nil || role == nil {
		return ""
	}
	if issuers := config.JWT.PairIssuers(); len(issuers) == 1 {
		return authstate.LoginTrust(config.JWT.For(issuers[0]), role.JWT)
	}
	return authstate.LoginTrust(config.JWT, role.JWT)
}
