package jwtauth

import (
	"cmp"
	"slices"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/internal/claimvalue"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// applicant is a token's claims, and the role that they must satisfy. Its methods decide whether the role accepts the
// token (invariant 2: nothing happens without a policy check). They need no node, and logins, explanations, and
// renewals all use them. A rule that the role doesn't set yields no check, so an explanation doesn't list it.
type applicant struct {
	role   *authstate.JWTRule
	rule   *rule
	claims claims
	remark string // follows the detail of a missing claim
}

func (s *Service) newApplicant(role *authstate.JWTRule, c claims) applicant {
	return applicant{role: role, rule: s.rules.Get(role, compile), claims: c}
}

// one returns a list with a single check.
func one(check external.Check) []external.Check { return []external.Check{check} }

var (
	errSubject  = invalidToken("invalid subject (sub) claim")
	errAudience = invalidToken("invalid audience (aud) claim: audience claim does not match any expected audience")
)

// checkSubject decides whether the token has the role's bound_subject.
func (p *applicant) checkSubject() []external.Check {
	want := p.role.Subject
	if want == "" {
		return nil
	}
	if p.claims.text("sub") != want {
		return one(external.Failed("bound_subject", errSubject,
			"the token has %s, and the role wants %q", show(p.claims["sub"]), want))
	}
	return one(external.Passed("bound_subject"))
}

// audience returns aud, or the claim that the role names in its place.
func (p *applicant) audience() jsontext.Value {
	return p.claims.find(cmp.Or(p.role.AudienceClaim, "aud"))
}

// hasAudience reports whether the audience, a string or a list, has one of wanted.
func (p *applicant) hasAudience(wanted ...string) bool {
	return bound{texts: wanted}.matches(p.audience(), false)
}

// checkAudience decides whether the token has one of the role's bound_audiences. A jwt role can't be written without
// audiences, but if one ever lacks them, it accepts no token (CVE-2024-5798).
func (p *applicant) checkAudience() []external.Check {
	const name = "bound_audiences"
	want := p.role.Audiences

	switch {
	case p.role.OIDC && len(want) == 0: // checkIDToken requires the client ID instead
		return nil
	case p.hasAudience(want...):
		return one(external.Passed(name))
	case p.role.AudienceClaim != "":
		return one(external.Failed(name, errAudience,
			"the token has %s in %q, and the role wants one of %q", show(p.audience()), p.role.AudienceClaim, want))
	case p.audience() == nil:
		return one(external.Failed(name, errAudience,
			"the token has none, and the role wants one of %q; if the issuer uses another claim, "+
				"such as Amazon Cognito's client_id, name it in the role's audience_claim", want))
	}
	return one(external.Failed(name, errAudience,
		"the token has %s, and the role wants one of %q", show(p.audience()), want))
}

// checkBoundClaims decides whether the token matches every entry of bound_claims. An invalid setting rejects all
// tokens.
func (p *applicant) checkBoundClaims() (checks []external.Check) {
	if p.rule.err != nil {
		checks = append(checks, external.Failed("bound_claims", refused("error validating claims"), "%v", p.rule.err))
	}
	for _, b := range p.rule.bounds {
		checks = append(checks, p.checkBound(b))
	}
	return checks
}

func (p *applicant) checkBound(b bound) external.Check {
	name := "bound_claims." + b.claim
	claim := p.claims.find(b.claim)

	if claim == nil {
		told := refused("error validating claims: claim %q is missing", b.claim)
		return external.Failed(name, told,
			"the token lacks the claim, and the role wants %s%s", show(b.written), p.whyAbsent(b.claim))
	}
	if !b.matches(claim, p.role.Glob) {
		told := refused("error validating claims: claim %q does not match any associated bound claim values", b.claim)
		return external.Failed(name, told,
			"the token has %s, and the role wants %s%s", show(claim), show(b.written), b.nearMiss(claim))
	}
	return external.Passed(name)
}

// whyAbsent returns what follows the detail of a missing claim. It may be empty.
func (p *applicant) whyAbsent(name string) string {
	if why := claimvalue.WhyAbsent(claimvalue.Pointer(name), p.claims.find); why != "" {
		return "; " + why + p.remark
	}
	return p.remark
}

// nearMiss points out a difference that is only one of type, such as true and "true".
func (b bound) nearMiss(claim jsontext.Value) string {
	if text, ok := claimvalue.Scalar(claim); ok && slices.Contains(slices.Concat(b.texts, b.literals), text) {
		return "; a string does not match a number or boolean"
	}
	return ""
}
