package jwt

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/issuerstate"
)

// CheckLogin finds revocations by iss alone. A foreign issuer with the iss of an auth method can therefore block that
// method's logins, whichever keys it has. That is often intended, so the writes on both sides only warn.
const blocksLogins = "anyone who can revoke the foreign issuer's tokens can block the auth method's logins and " +
	"renewals; grant access to the foreign issuer only to those who may do that"

// warnOfAuthMethods warns about the auth methods that trust an iss of f.
func warnOfAuthMethods(c *node.Call, f *issuerstate.Foreign) {
	found := 0
	for _, m := range c.View.Mounts().All() {
		config := c.View.ExternalConfig(m)
		if m.Deleted != 0 || config == nil || !sharesIss(f, config) {
			continue
		}
		if found == errs.MaxNamed {
			c.Warn("more auth methods trust the same iss")
			return
		}
		found++

		method := "an auth method"
		if c.Caller.Allow(m.Path+"config", policy.Read) {
			method = "the auth method at " + m.Name()
		}
		c.Warn(method + " trusts the same iss, so " + blocksLogins)
	}
}

// WarnOfForeignIssuer warns if a foreign issuer has an iss that an auth method's new settings trust.
func WarnOfForeignIssuer(c *node.Call, config *authstate.ExternalConfig) {
	for _, f := range btree.Values(c.View.ForeignTree, nil) {
		if sharesIss(f, config) {
			c.WarnMinor("a foreign issuer has the same iss (see 'signet issuer foreign list'), so " + blocksLogins)
			return
		}
	}
}

// sharesIss reports whether an auth method trusts an iss of f. Like revocations, it ignores a final slash.
func sharesIss(f *issuerstate.Foreign, config *authstate.ExternalConfig) bool {
	for _, trusted := range trustedIssuers(config) {
		for _, iss := range f.Rules.URLs {
			if strings.TrimSuffix(iss, "/") == strings.TrimSuffix(trusted, "/") {
				return true
			}
		}
	}
	return false
}

// trustedIssuers returns the iss values that an auth method accepts, as far as its settings show them.
func trustedIssuers(config *authstate.ExternalConfig) []string {
	switch kube := config.Kubernetes; {
	case config.JWT != nil:
		return slices.Concat(config.JWT.PairIssuers(), []string{config.JWT.IssuerName()})
	case kube == nil:
		return nil
	case kube.CheckIssuer && kube.Issuer != "":
		return []string{kube.Issuer}
	default:
		// Only the API server knows its issuers, so assume the usual ones.
		return []string{
			kube.Issuer,
			kube.Host,
			"https://kubernetes.default.svc",
			"https://kubernetes.default.svc.cluster.local",
			"kubernetes/serviceaccount",
		}
	}
}
