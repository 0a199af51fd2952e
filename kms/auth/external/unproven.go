package external

import (
	"fmt"
	"slices"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// Before release 0.6.0, the methods jwt and oidc kept no proof with a token, so a renewal cannot tell whether
// such an unproven token is still admitted. A write that may shut out any of them ends the renewals of all.

// endsUnproven is called for a write that narrows a role, or the whole mount m if role is "". It reports
// whether the write must end the renewals of unproven tokens, and tells the operator.
func endsUnproven(c *node.Call, m *mounts.Mount, role string) bool {
	n := c.View.CountUnproven(m, role, c.Now())
	if n == 0 {
		return false
	}
	if c.View.Membership.Level < feature.UnprovenRenewals {
		c.WarnAs(errs.NeedsAction, fmt.Sprintf("this change doesn't stop the renewal of tokens that an earlier release issued "+
			"(%d found), because not every node is upgraded; revoke them with: signet token revoke --path %s", n, m.LoginPath()))
		return false
	}
	c.WarnAs(errs.NeedsAction, fmt.Sprintf("tokens that an earlier release issued (%d found) can no longer be renewed, "+
		"because Signet can't check them against this change; their holders must log in again", n))
	return true
}

// narrowsTrust reports whether the settings next may reject a JWT that old accepts. Either may be nil.
func narrowsTrust(old, next *authstate.JWTConfig) bool {
	if old == nil || next == nil {
		return false
	}
	lost := func(was, is []string) bool {
		return slices.ContainsFunc(was, func(item string) bool { return !slices.Contains(is, item) })
	}
	return old.IssuerName() != next.IssuerName() || lost(old.KeySources(), next.KeySources()) ||
		old.ClientID != "" && old.ClientID != next.ClientID ||
		len(next.Algs) != 0 && (len(old.Algs) == 0 || lost(old.Algs, next.Algs))
}
