package jwtauth

import (
	"context"
	"fmt"
	"slices"

	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// checkResponseIssuer reports whether the code may be sent to the mount's provider. If the iss parameter names
// another provider, the browser was redirected there, and the mount's provider could use that code to log in as
// the person (RFC 9207; RFC 9700, section 4.4). iss is optional even if the provider's metadata promises it,
// because Vault's CLI does not pass it on.
func (s *Service) checkResponseIssuer(ctx context.Context, a *external.Attempt, iss string) bool {
	if iss == "" || iss == a.Config.JWT.Issuer {
		return true
	}

	provider, err := s.endpoints(ctx, s.Issuers.Get(a.Config.JWT))
	return a.Report(checkSameProvider(iss, provider, err))
}

// checkSameProvider decides whether iss names the mount's provider. If its discovery document can't be fetched, the
// code isn't sent either.
func checkSameProvider(iss string, provider *keysource.Provider, fetchErr error) external.Check {
	if fetchErr != nil {
		return external.Failed("code", external.NoVerdict(errExchange), "%v", fetchErr)
	}
	if iss != provider.Issuer {
		told := refused("the response comes from another provider than the one where the login began, " +
			"so its code was not used")
		return external.Failed("iss", told,
			"the response has iss %.200q, and the mount's provider is %q", iss, provider.Issuer)
	}
	return external.Passed("iss")
}

// warnOfSharedRedirectURI warns if a role shares a redirect URI with a role of another provider, so that only
// checkResponseIssuer tells their responses apart. It considers only the roles that the caller may read.
func (s *Service) warnOfSharedRedirectURI(c *node.Call, config *authstate.JWTConfig, r *authstate.JWTRule) {
	if !r.OIDC || config.ClientID == "" {
		return
	}
	for _, m := range c.View.Mounts().All() {
		other := c.View.ExternalConfig(m)
		if other == nil || other.JWT == nil || other.JWT.ClientID == "" || other.JWT.DiscoveryURL == config.DiscoveryURL {
			continue
		}
		for _, role := range c.View.ExternalRoles(m) {
			at := slices.IndexFunc(r.RedirectURIs, func(uri string) bool { return role.JWT.OIDC && mayRedirect(role.JWT, uri) })
			if at >= 0 && s.MayReadRole(c, m, role) {
				c.WarnAs(errs.NeedsAction, fmt.Sprintf("the role %s at %s uses another provider and also allows the redirect URI %.200q; "+
					"one provider can then intercept the other's logins, unless both send iss (RFC 9207) and people use signet login, not vault login",
					role.ShortName(), m.Name(), r.RedirectURIs[at]))
				return
			}
		}
	}
}
