package jose

import "slices"

// MaxLeeway is the maximum tolerated clock skew, in seconds.
const MaxLeeway = 60

// Requirements holds a verifier's requirements for a token's claims.
type Requirements struct {
	Issuer   string // must equal iss exactly; empty matches no token
	Audience string // must appear in aud exactly; empty skips the check
	Scope    string // required scopes, space-separated; may be empty
	MaxAge   int64  // maximum seconds since iat; 0 skips the check, and a negative value always fails
	Leeway   int64  // tolerated clock skew in seconds, clamped to [0, MaxLeeway]
	Now      int64  // seconds since 1970
}

// Check returns the reason why the claims do not satisfy d, or ReasonNone if they do. If several
// reasons apply, it returns the one that Reasons lists first.
//
// It does not check the signature, token type or revocation. Revocation must be reported ahead of a
// missing scope. A caller that checks revocation should therefore do so between CheckValidity and
// HasScope, and not call Check.
func (c *Claims) Check(d *Requirements) Reason {
	if r := c.CheckValidity(d); r != ReasonNone {
		return r
	}
	if !c.HasScope(d.Scope) {
		return ReasonInsufficientScope
	}
	return ReasonNone
}

// CheckValidity checks the issuer, audience and times. A token is valid from nbf inclusive to exp
// exclusive (RFC 7519, sections 4.1.4 and 4.1.5). If iat is further in the future than the leeway
// allows, the token is also reported as not yet valid.
func (c *Claims) CheckValidity(d *Requirements) Reason {
	if d.Issuer == "" || c.Issuer != d.Issuer {
		return ReasonWrongIssuer
	}
	if d.Audience != "" && !slices.Contains(c.Audience, d.Audience) {
		return ReasonWrongAudience
	}
	leeway := min(max(d.Leeway, 0), MaxLeeway)
	early, late := d.Now-leeway, d.Now+leeway
	if !c.Expires.Set() || c.Expires.reached(early) {
		return ReasonExpired
	}
	if d.MaxAge != 0 && (d.MaxAge < 0 || !c.IssuedAt.Set() || early-c.IssuedAt.seconds > d.MaxAge) {
		return ReasonExpired
	}
	if c.NotBefore.Set() && !c.NotBefore.reached(late) {
		return ReasonNotYetValid
	}
	if c.IssuedAt.Set() && !c.IssuedAt.reached(late) {
		return ReasonNotYetValid
	}
	return ReasonNone
}

// HasScope reports whether the token has every scope in the space-separated list, which may be
// empty.
func (c *Claims) HasScope(want string) bool {
	for want != "" {
		var one string
		if one, want = cutScope(want); one != "" && !scopeIn(c.Scope, one) {
			return false
		}
	}
	return true
}
