package jose

import (
	"slices"
	"strings"
)

// MaxLeeway is the maximum tolerated clock skew, in seconds.
const MaxLeeway = 60

// Requirements holds a verifier's requirements for a token's claims.
type Requirements struct {
	Issuer   string // required value of iss; if empty, every token fails
	Audience string // value that aud must contain; empty skips the check
	Scope    string // required scopes, space-separated; may be empty
	MaxAge   int64  // maximum seconds since iat; 0 skips the check, and a negative value always fails
	Leeway   int64  // tolerated clock skew in seconds, clamped to [0, MaxLeeway]
	Now      int64  // current time in Unix seconds
}

// Check returns the reason why the claims fail the requirements, or ReasonNone if they pass. If
// several reasons apply, it returns the one that [Reasons] lists first.
//
// It does not check the signature, token type or revocation. To include revocation, call
// CheckValidity, check revocation, and then call HasScope. In that order, a revoked token is
// reported as revoked even if it also lacks a scope.
func (c *Claims) Check(d *Requirements) Reason {
	if r := c.CheckValidity(d); r != ReasonNone {
		return r
	}
	if !c.HasScope(d.Scope) {
		return ReasonInsufficientScope
	}
	return ReasonNone
}

// CheckValidity checks the issuer, audience and times, and returns the first reason that applies.
func (c *Claims) CheckValidity(d *Requirements) Reason {
	if r := c.CheckIssuer(d); r != ReasonNone {
		return r
	}
	if r := c.CheckAudience(d); r != ReasonNone {
		return r
	}
	return c.CheckTime(d)
}

// CheckIssuer checks only the iss claim.
func (c *Claims) CheckIssuer(d *Requirements) Reason {
	if d.Issuer == "" || c.Issuer != d.Issuer {
		return ReasonWrongIssuer
	}
	return ReasonNone
}

// CheckAudience checks only the aud claim.
func (c *Claims) CheckAudience(d *Requirements) Reason {
	if d.Audience != "" && !slices.Contains(c.Audience, d.Audience) {
		return ReasonWrongAudience
	}
	return ReasonNone
}

// CheckTime checks only the times. A token is valid from nbf inclusive to exp exclusive (RFC 7519,
// sections 4.1.4 and 4.1.5). If iat is further in the future than the leeway allows, the token is
// also reported as not yet valid.
func (c *Claims) CheckTime(d *Requirements) Reason {
	// The issuer's clock may show any time from earliest to latest.
	leeway := min(max(d.Leeway, 0), MaxLeeway)
	earliest := d.Now - leeway
	latest := d.Now + leeway

	expired := !c.Expires.Set() || c.Expires.reached(earliest)
	if expired || c.olderThan(d.MaxAge, earliest) {
		return ReasonExpired
	}

	startsLater := c.NotBefore.Set() && !c.NotBefore.reached(latest)
	issuedLater := c.IssuedAt.Set() && !c.IssuedAt.reached(latest)
	if startsLater || issuedLater {
		return ReasonNotYetValid
	}
	return ReasonNone
}

// olderThan reports whether the token fails [Requirements.MaxAge] at the time now. A token without iat may be of any
// age, so it fails every limit.
func (c *Claims) olderThan(maxAge, now int64) bool {
	if maxAge == 0 {
		return false
	}
	if maxAge < 0 || !c.IssuedAt.Set() {
		return true
	}
	return now-c.IssuedAt.seconds > maxAge
}

// HasScope reports whether the token has every scope in the space-separated list, which may be
// empty.
func (c *Claims) HasScope(want string) bool {
	for want != "" {
		var one string
		one, want, _ = strings.Cut(want, " ")
		if one != "" && !ScopeIn(c.Scope, one) {
			return false
		}
	}
	return true
}
