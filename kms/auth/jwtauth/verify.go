package jwtauth

import (
	"cmp"
	"context"
	"errors"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/internal/fairshare"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// roleKey is the key of the role's name in a token's metadata.
const roleKey = "role"

// verification checks one token against the role of its attempt.
type verification struct {
	*external.Attempt
	applicant
	config *authstate.JWTConfig // the mount's settings for the token's issuer; nil if it doesn't trust that issuer
	token  *jose.Token
	signer []byte // public key that verified the token, as SPKI DER
}

func invalidToken(why string) error { return refused("error validating token: %s", why) }

func unverifiedToken(why string) error {
	return invalidToken("error verifying token signature: " + why)
}

var (
	// errNoKnownKey is the same for an unknown issuer, a wrong algorithm, and a wrong signature, so that a client
	// without a valid token can't tell them apart.
	errNoKnownKey = unverifiedToken("no known key successfully validated the token signature")
	errIssuer     = invalidToken("invalid issuer (iss) claim")
)

// verifyToken checks a token's form, signature, issuer, and revocation. It returns nil if no further check is of
// use: for a login after a bad signature, and for an explanation only if there are no claims.
func (s *Service) verifyToken(ctx context.Context, a *external.Attempt, text string) *verification {
	token, unverified, form := parseToken(text)
	if form.Err != nil {
		a.Report(form)
		return nil
	}
	v := &verification{Attempt: a, applicant: s.newApplicant(a.Role.JWT, unverified), token: token}

	// The unverified iss only selects the keys, which must then verify the token.
	iss := v.claims.text("iss")
	v.config = a.Config.JWT.For(iss)
	if v.config == nil {
		a.Fail("bound_issuer", errNoKnownKey,
			"the token has %s, and the mount wants one of %q", show(v.claims["iss"]), a.Config.JWT.PairIssuers())
		if !a.Explain {
			return nil
		}
		return v
	}

	source := s.Issuers.Get(a.Config.JWT)
	err := source.Err
	if err == nil {
		v.signer, err = source.Keys.For(iss).Signer(ctx, a.Call.CPU(), token)
	}
	if fairshare.Rejected(err) {
		a.Abort(err)
		return nil
	}

	keysUnavailable := source.Err != nil || errors.Is(err, keysource.ErrUnavailable)
	signed := a.Report(checkSignature(v.claims, err, keysUnavailable))
	if !signed && !a.Explain {
		return nil
	}

	want, known := v.expectedIssuer(ctx, source, keysUnavailable)
	if !known {
		return v
	}
	a.Report(checkIssuer(v.claims, want))
	a.Report(v.checkWithdrawn()...)
	return v
}

// parseToken decides whether text is a signed JWT with a JSON object of claims. It doesn't verify the signature.
func parseToken(text string) (token *jose.Token, unverified claims, _ external.Check) {
	token, err := jose.Parse(text)
	if err == nil {
		unverified, err = parseClaims(token.Payload)
	}
	if err != nil {
		why := cmp.Or(jose.ExceededLimit(text), "the token is not a well-formed signed JWT")
		return nil, nil, external.Failed("jwt", unverifiedToken(why),
			"the token is not a signed JWT with a JSON object of claims: %v", err)
	}
	return token, unverified, external.Passed("jwt")
}

// checkSignature decides what the result of verifying a signature means for a login. Every error rejects the token
// (invariant 2: nothing happens without a policy check), but an outage isn't reported as the token's fault.
func checkSignature(unverified claims, err error, keysUnavailable bool) external.Check {
	switch {
	case err == nil:
		return external.Passed("signature")
	case keysUnavailable:
		told := external.NoVerdict(unverifiedToken("the issuer's keys could not be fetched"))
		return external.Failed("keys", told, "%v", err)
	case errors.Is(err, keysource.ErrAlg):
		return external.Failed("jwt_supported_algs", errNoKnownKey, "%v", err)
	}
	return external.Failed("signature", errNoKnownKey,
		"%v; the token says that its issuer is %s", err, show(unverified["iss"]))
}

// expectedIssuer returns bound_issuer, or else the issuer in the discovery document. If it returns false, the
// attempt has failed.
func (v *verification) expectedIssuer(ctx context.Context, source *issuer, keysUnavailable bool) (string, bool) {
	if v.config.Issuer != "" {
		return v.config.Issuer, true
	}
	if keysUnavailable { // checkSignature has reported the outage
		return "", false
	}

	provider, err := source.Keys.Provider(ctx)
	if provider == nil {
		v.Fail("keys", external.NoVerdict(errIssuer), "%v", err)
		return "", false
	}
	return provider.Issuer, true
}

// checkIssuer decides whether the token comes from the mount's issuer. A valid signature isn't enough, because a
// provider may sign for all of its tenants with the same keys (invariant 2: nothing happens without a policy check).
func checkIssuer(c claims, want string) external.Check {
	if c.text("iss") != want {
		return external.Failed("bound_issuer", errIssuer,
			"the token has %s, and the mount wants %q", show(c["iss"]), want)
	}
	return external.Passed("bound_issuer")
}

// checkWithdrawn applies jwt.CheckLogin (invariant 11: anything that was revoked or marked as compromised stays that
// way). It skips a token without a valid signature, so that an explanation can't tell whether a forged token would
// count as revoked.
func (v *verification) checkWithdrawn() []external.Check {
	if v.signer == nil {
		return nil
	}

	reason, why := jwt.CheckLogin(v.Call, jwt.Credential{Token: v.token, Signer: v.signer, FromProvider: v.role.OIDC})
	if reason == jose.ReasonNone {
		return nil
	}
	return one(external.Failed(string(reason), invalidToken(why), "%s", why))
}
