package jwtauth

import (
	"cmp"
	"context"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// refused returns a refusal for the client. The texts are Vault's, since programs look for them.
func refused(format string, args ...any) error {
	return errs.Errorf(errs.LoginRefused, format, args...)
}

// Login exchanges a JWT for a token. A refusal is errs.LoginRefused; [external.Method.Login] has the other errors.
func (s *Service) Login(ctx context.Context, c *node.Call, req wire.JWTLoginRequest) (credential.Token, auth.TokenInfo, error) {
	return s.Method.Login(ctx, c, "login", s.verifyJWT(ctx, req.Role.Value, req.JWT))
}

// Explain reports which rules of a role a JWT meets; see [external.Method.Explain].
func (s *Service) Explain(ctx context.Context, c *node.Call, req wire.ExplainLoginRequest) (*wire.LoginExplanation, error) {
	if req.Certificate.Value != "" {
		c.Warn("'certificate' has no effect: this auth method takes 'jwt'")
	}
	return s.Method.Explain(c, s.verifyJWT(ctx, req.Role.Value, req.JWT))
}

func (s *Service) verifyJWT(ctx context.Context, role string, jwt wire.Secret) external.Verify {
	return func(a *external.Attempt) *external.Identity {
		if !useRole(a, role) {
			return nil
		}
		if !a.Report(checkTakesJWT(a.Role.JWT)...) && !a.Explain {
			return nil
		}

		text := strings.TrimSpace(jwt.Reveal())
		if text == "" {
			a.Fail("jwt", refused("missing token"), "the request has no jwt")
			return nil
		}
		if !strings.HasPrefix(text, "ey") || strings.ContainsAny(text, " \r\n") {
			text = savedtext.JWT(text)
		}

		v := s.verifyToken(ctx, a, text)
		if v == nil {
			return nil
		}
		v.reportStandardClaims()
		return v.identity()
	}
}

// reportStandardClaims checks the subject, the audience, and the dates, in Vault's order.
func (v *verification) reportStandardClaims() {
	v.Report(v.checkSubject()...)
	v.Report(v.checkAudience()...)
	v.Report(v.checkDates(v.Call.OutsideNow())...)
}

// checkTakesJWT decides whether a role accepts a JWT from a client. An oidc role doesn't, because it may bind no
// audience, and relies on the checks of the callback instead (invariant 2: nothing happens without a policy check).
func checkTakesJWT(r *authstate.JWTRule) []external.Check {
	if !r.OIDC {
		return nil
	}
	return one(external.Failed("role_type", refused("role with oidc role_type is not allowed"),
		"the role has the type oidc, so it takes no JWT from a client"))
}

// useRole sets a.Role to the role that chooseRole names, and reports whether there is such a role.
func useRole(a *external.Attempt, requested string) bool {
	name, check := chooseRole(a.Mount, a.Config, requested)
	if check.Err != nil {
		a.Report(check)
		return false
	}
	return a.UseRole(name, refused("role %s could not be found", external.QuoteName(name)))
}

// chooseRole decides which role a login is for: the requested one, or else the mount's default. config may be nil.
func chooseRole(m *mounts.Mount, config *authstate.ExternalConfig, requested string) (string, external.Check) {
	if config == nil {
		return "", external.Failed("config", refused("could not load configuration"),
			"%sconfig has not been written", m.Path)
	}

	name := cmp.Or(strings.TrimSpace(requested), config.JWT.DefaultRole)
	if name == "" {
		return "", external.Failed("role", refused("missing role"),
			"the request names no role, and the mount has no default_role")
	}
	return name, external.Passed("role")
}
