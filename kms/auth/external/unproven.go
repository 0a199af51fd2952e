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

// An unproven token is one that the jwt or oidc method issued before release 0.6.0. It doesn't keep the claims of its
// login, so a renewal can't compare them with the role. Instead, a write that might reject any of these logins makes
// all unproven tokens of the role or the mount non-renewable.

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

	otherIssuer := old.IssuerName() != next.IssuerName()
	lostKeys := lostAny(old.KeySources(), next.KeySources())
	otherClient := old.ClientID != "" && old.ClientID != next.ClientID
	return otherIssuer || lostKeys || otherClient || narrowsAlgs(old.Algs, next.Algs)
}

// narrowsAlgs reports whether next rejects an algorithm that old allows. An empty list allows all.
func narrowsAlgs(old, next []string) bool {
	if len(next) == 0 {
		return false
	}
	return len(old) == 0 || lostAny(old, next)
}

// lostAny reports whether an item of old is missing from next.
func lostAny(old, next []string) bool {
	return slices.ContainsFunc(old, func(item string) bool { return !slices.Contains(next, item) })
}
