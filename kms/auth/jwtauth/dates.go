package jwtauth

import (
	"cmp"
	"time"

	"github.com/signet-kms/signet/kms/auth/external"
)

// Vault's defaults, in seconds.
const (
	defaultSkew   = 60
	defaultLeeway = 150
)

// leeway resolves a role's setting, in which 0 is the default and a negative value none.
func leeway(setting, byDefault int64) float64 { return float64(max(0, cmp.Or(setting, byDefault))) }

// skew returns the role's clock_skew_leeway in seconds.
func (p *applicant) skew() float64 { return leeway(p.role.ClockSkew, defaultSkew) }

func unixSeconds(t time.Time) float64 { return float64(t.UnixNano()) / 1e9 }

func formatDate(unix float64) string { return time.Unix(int64(unix), 0).UTC().Format(time.RFC3339) }

// checkDates decides whether the token is valid at the given time (invariant 2: nothing happens without a policy
// check).
func (p *applicant) checkDates(at time.Time) []external.Check {
	period, check := p.readValidity()
	if check.Err != nil {
		return one(check)
	}

	now := unixSeconds(at)
	return []external.Check{period.checkBegun(now, p.skew()), period.checkUnexpired(now, p.skew())}
}

// validity is the period in which a token is valid, in Unix seconds.
type validity struct {
	from, until float64
	issued      float64 // 0 if the token has no iat

	fromRemark, untilRemark string // explain a limit that the token doesn't state
}

// readValidity rejects a token whose dates are malformed or missing. It fills in a missing limit as Vault does, so
// that no token is valid forever: a token without exp lasts for expiration_leeway, and one without nbf and iat begins
// not_before_leeway before its exp.
func (p *applicant) readValidity() (validity, external.Check) {
	exp, goodExp := p.claims.date("exp")
	nbf, goodNbf := p.claims.date("nbf")
	iat, goodIat := p.claims.date("iat")
	goodNbf = goodNbf || string(p.claims["nbf"]) == "0" // Keycloak has written nbf 0 for none

	wellFormed := goodExp && goodNbf && goodIat
	undated := exp == 0 && nbf == 0 && iat == 0
	hasExpAndIat := exp != 0 && iat != 0
	switch {
	case !wellFormed:
		told := invalidToken("exp, nbf or iat is not a number of seconds since 1970")
		return validity{}, external.Failed("exp", told, "the token has exp %s, nbf %s and iat %s",
			show(p.claims["exp"]), show(p.claims["nbf"]), show(p.claims["iat"]))
	case undated:
		told := invalidToken("no issued at (iat), not before (nbf), or expiration time (exp) claims in token")
		return validity{}, external.Failed("exp", told, "the token has none of exp, nbf and iat")
	case p.role.OIDC && !hasExpAndIat:
		told := invalidToken("an ID token needs exp and iat")
		return validity{}, external.Failed("exp", told, "the token lacks exp or iat")
	}

	period := validity{from: cmp.Or(nbf, iat), until: exp, issued: iat}
	if period.until == 0 {
		period.until = max(iat, nbf) + leeway(p.role.ExpirationLeeway, defaultLeeway)
		period.untilRemark = " (by expiration_leeway, since it has no exp)"
	}
	if period.from == 0 {
		period.from = period.until - leeway(p.role.NotBeforeLeeway, defaultLeeway)
		period.fromRemark = " (by not_before_leeway, since it has neither nbf nor iat)"
	}
	return period, external.Passed("exp")
}

const dateDetail = "the token is valid %s %s%s; the time is %s, and clock_skew_leeway %.0f s"

func (v validity) checkBegun(now, skew float64) external.Check {
	switch {
	case now+skew < v.from:
		return external.Failed("nbf", invalidToken("invalid not before (nbf) claim: token not yet valid"),
			dateDetail, "from", formatDate(v.from), v.fromRemark, formatDate(now), skew)
	case now+skew < v.issued:
		return external.Failed("nbf", invalidToken("invalid issued at (iat) claim: token issued in the future"),
			dateDetail, "from", formatDate(v.issued), " (iat)", formatDate(now), skew)
	}
	return external.Passed("nbf")
}

func (v validity) checkUnexpired(now, skew float64) external.Check {
	if now-skew > v.until {
		return external.Failed("exp", invalidToken("invalid expiration time (exp) claim: token is expired"),
			dateDetail, "until", formatDate(v.until), v.untilRemark, formatDate(now), skew)
	}
	return external.Passed("exp")
}
