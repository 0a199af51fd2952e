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
		if a.Role.JWT.OIDC {
			a.Fail("role_type", refused("role with oidc role_type is not allowed"), "the role has the type oidc, so it takes no JWT from a client")
			if !a.Explain {
				return nil
			}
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
		v.checkSubject()
		v.checkAudience()
		v.checkDates()
		return v.identity()
	}
}

// useRole chooses the named role, or else the mount's default. It reports whether the mount has settings
// and that role.
func useRole(a *external.Attempt, name string) bool {
	if a.Config == nil {
		a.Fail("config", refused("could not load configuration"), "%sconfig has not been written", a.Mount.Path)
		return false
	}
	if name = cmp.Or(strings.TrimSpace(name), a.Config.JWT.DefaultRole); name == "" {
		a.Fail("role", refused("missing role"), "the request names no role, and the mount has no default_role")
		return false
	}
	return a.UseRole(name, refused("role %s could not be found", external.QuoteName(name)))
}
