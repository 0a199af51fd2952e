package external

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// NewRenewal returns the attempt in which an auth.Renewer checks t's login again, against the current role and
// settings. The role must exist. The method must report [CheckOpen] itself, at the right place among its own rules.
func NewRenewal(c *node.Call, m *mounts.Mount, t *authstate.Token) *Attempt {
	return &Attempt{
		Call:    c,
		Mount:   m,
		Config:  c.View.ExternalConfig(m),
		Role:    c.View.ExternalRole(m.RoleName(t.Meta[authstate.LoginRole])),
		Renewal: true,
	}
}

// NoLongerAccepted returns the error for a renewal whose credential now fails a rule. credential is a noun, such as
// "certificate". The error names the rule but not the detail, which would show the role to the token's holder.
func NoLongerAccepted(credential, rule string) error {
	return errs.Errorf(errs.TokenNotRenewable,
		"the %s that you logged in with is no longer accepted: it fails the rule %q", credential, rule)
}
