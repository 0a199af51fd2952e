package jwtauth

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/internal/fairshare"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// roleKey is the key of the role's name in a token's metadata.
const roleKey = "role"

// Vault's defaults, in seconds.
const (
	defaultSkew   = 60
	defaultLeeway = 150
)

// verification checks the claims of one token against the role of its attempt.
type verification struct {
	*external.Attempt
	config *authstate.JWTConfig // the mount's settings for the token's issuer; nil if it doesn't trust that issuer
	role   *authstate.JWTRule
	rule   *rule
	token  *jose.Token
	signer []byte // public key that verified the token, as SPKI DER
	claims claims
	remark string // follows the detail of a missing claim
}

func invalidToken(why string) error { return refused("error validating token: %s", why) }

// verifyToken checks a token's form, signature, issuer and revocation. It returns nil if no further check is of
// use: for a login after a bad signature, and for an explanation only if there are no claims.
func (s *Service) verifyToken(ctx context.Context, a *external.Attempt, text string) *verification {
	const unverified = "error verifying token signature: "
	v := &verification{Attempt: a, role: a.Role.JWT, rule: s.rules.Get(a.Role.JWT, compile)}
	token, err := jose.Parse(text)
	if err == nil {
		v.token = token
		v.claims, err = parseClaims(token.Payload)
	}
	if err != nil {
		why := cmp.Or(jose.ExceededLimit(text), "the token is not a well-formed signed JWT")
		a.Fail("jwt", invalidToken(unverified+why), "the token is not a signed JWT with a JSON object of claims: %v", err)
		return nil
	}
	// The unverified iss only selects the keys, which must then verify the token.
	const told = unverified + "no known key successfully validated the token signature"
	iss := v.claims.text("iss")
	if v.config = a.Config.JWT.For(iss); v.config == nil {
		a.Fail("bound_issuer", invalidToken(told), "the token has %s, and the mount wants one of %q",
			show(v.claims["iss"]), a.Config.JWT.PairIssuers())
		if !a.Explain {
			return nil
		}
		return v
	}
	i, want := s.Issuers.Get(a.Config.JWT), v.config.Issuer
	if err = i.Err; err == nil {
		v.signer, err = i.Keys.For(iss).Signer(ctx, a.Call.CPU(), token)
	}
	unavailable := i.Err != nil || errors.Is(err, keysource.ErrUnavailable)
	switch {
	case err == nil:
		a.Pass("signature")
	case fairshare.Rejected(err):
		a.Abort(err)
		return nil
	case unavailable:
		a.Fail("keys", external.NoVerdict(invalidToken(unverified+"the issuer's keys could not be fetched")), "%v", err)
	case errors.Is(err, keysource.ErrAlg):
		a.Fail("jwt_supported_algs", invalidToken(told), "%v", err)
	default:
		a.Fail("signature", invalidToken(told), "%v; the token says that its issuer is %s", err, show(v.claims["iss"]))
	}
	if err != nil && !a.Explain {
		return nil
	}
	if want == "" && unavailable {
		return v // only discovery knows the issuer's name
	}
	if want == "" {
		provider, err := i.Keys.Provider(ctx)
		if provider == nil {
			a.Fail("keys", external.NoVerdict(invalidToken("invalid issuer (iss) claim")), "%v", err)
			return v
		}
		want = provider.Issuer
	}
	if iss != want {
		a.Fail("bound_issuer", invalidToken("invalid issuer (iss) claim"), "the token has %s, and the mount wants %q", show(v.claims["iss"]), want)
	} else {
		a.Pass("bound_issuer")
	}
	if v.signer != nil { // an explanation must not tell whether a forged token would count as revoked
		if reason, why := jwt.CheckLogin(a.Call, jwt.Credential{Token: token, Signer: v.signer, FromProvider: v.role.OIDC}); reason != jose.ReasonNone {
			a.Fail(string(reason), invalidToken(why), "%s", why)
		}
	}
	return v
}

// leeway resolves a role's setting, in which 0 is the default and a negative value none.
func leeway(setting, byDefault int64) float64 { return float64(max(0, cmp.Or(setting, byDefault))) }

func formatDate(unix float64) string { return time.Unix(int64(unix), 0).UTC().Format(time.RFC3339) }

// checkDates follows Vault: a token without exp lasts for expiration_leeway, and one without nbf and iat
// begins not_before_leeway before its exp.
func (v *verification) checkDates() {
	exp, goodExp := v.claims.date("exp")
	nbf, goodNbf := v.claims.date("nbf")
	iat, goodIat := v.claims.date("iat")
	switch {
	case !goodExp || !goodIat || !goodNbf && string(v.claims["nbf"]) != "0": // Keycloak has written nbf 0 for none
		v.Fail("exp", invalidToken("exp, nbf or iat is not a number of seconds since 1970"),
			"the token has exp %s, nbf %s and iat %s", show(v.claims["exp"]), show(v.claims["nbf"]), show(v.claims["iat"]))
		return
	case exp == 0 && nbf == 0 && iat == 0:
		v.Fail("exp", invalidToken("no issued at (iat), not before (nbf), or expiration time (exp) claims in token"), "the token has none of exp, nbf and iat")
		return
	case v.role.OIDC && (exp == 0 || iat == 0):
		v.Fail("exp", invalidToken("an ID token needs exp and iat"), "the token lacks exp or iat")
		return
	}
	now, skew := float64(v.Call.OutsideNow().UnixNano())/1e9, leeway(v.role.ClockSkew, defaultSkew)
	const detail = "the token is valid %s %s%s; the time is %s, and clock_skew_leeway %.0f s"
	var endsBy, beginsBy string
	if exp == 0 {
		exp, endsBy = max(iat, nbf)+leeway(v.role.ExpirationLeeway, defaultLeeway), " (by expiration_leeway, since it has no exp)"
	}
	if nbf = cmp.Or(nbf, iat); nbf == 0 {
		nbf, beginsBy = exp-leeway(v.role.NotBeforeLeeway, defaultLeeway), " (by not_before_leeway, since it has neither nbf nor iat)"
	}
	switch {
	case now+skew < nbf:
		v.Fail("nbf", invalidToken("invalid not before (nbf) claim: token not yet valid"), detail, "from", formatDate(nbf), beginsBy, formatDate(now), skew)
	case now+skew < iat:
		v.Fail("nbf", invalidToken("invalid issued at (iat) claim: token issued in the future"), detail, "from", formatDate(iat), " (iat)", formatDate(now), skew)
	default:
		v.Pass("nbf")
	}
	if now-skew > exp {
		v.Fail("exp", invalidToken("invalid expiration time (exp) claim: token is expired"), detail, "until", formatDate(exp), endsBy, formatDate(now), skew)
	} else {
		v.Pass("exp")
	}
}
