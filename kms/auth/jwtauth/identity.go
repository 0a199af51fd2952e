package jwtauth

import (
	"cmp"
	"slices"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/internal/claimvalue"
)

func (v *verification) checkSubject() {
	switch want := v.role.Subject; want {
	case "":
	case v.claims.text("sub"):
		v.Pass("bound_subject")
	default:
		v.Fail("bound_subject", invalidToken("invalid subject (sub) claim"), "the token has %s, and the role wants %q", show(v.claims["sub"]), want)
	}
}

var errAudience = invalidToken("invalid audience (aud) claim: audience claim does not match any expected audience")

// audience returns aud, or the claim that the role names in its place.
func (v *verification) audience() jsontext.Value {
	return v.claims.find(cmp.Or(v.role.AudienceClaim, "aud"))
}

// hasAudience reports whether the audience, a string or a list, has one of wanted.
func (v *verification) hasAudience(wanted ...string) bool {
	return bound{texts: wanted}.matches(v.audience(), false)
}

// checkAudience fails on a jwt role without audiences too, should there ever be one (CVE-2024-5798).
func (v *verification) checkAudience() {
	switch want := v.role.Audiences; {
	case v.role.OIDC && len(want) == 0: // the client id is the audience
	case v.hasAudience(want...):
		v.Pass("bound_audiences")
	case v.role.AudienceClaim != "":
		v.Fail("bound_audiences", errAudience, "the token has %s in %q, and the role wants one of %q",
			show(v.audience()), v.role.AudienceClaim, want)
	case v.audience() == nil:
		v.Fail("bound_audiences", errAudience, "the token has none, and the role wants one of %q; if the issuer uses "+
			"another claim, such as Amazon Cognito's client_id, name it in the role's audience_claim", want)
	default:
		v.Fail("bound_audiences", errAudience, "the token has %s, and the role wants one of %q", show(v.audience()), want)
	}
}

func (v *verification) checkBoundClaims() {
	if v.rule.err != nil {
		v.Fail("bound_claims", refused("error validating claims"), "%v", v.rule.err)
	}
	for _, b := range v.rule.bounds {
		switch name, claim := "bound_claims."+b.claim, v.claims.find(b.claim); {
		case claim == nil:
			v.Fail(name, refused("error validating claims: claim %q is missing", b.claim), "the token lacks the claim, and the role wants %s%s", show(b.written), v.whyAbsent(b.claim))
		case !b.matches(claim, v.role.Glob):
			v.Fail(name, refused("error validating claims: claim %q does not match any associated bound claim values", b.claim),
				"the token has %s, and the role wants %s%s", show(claim), show(b.written), b.nearMiss(claim))
		default:
			v.Pass(name)
		}
	}
}

// whyAbsent returns what follows the detail of a missing claim. It may be empty.
func (v *verification) whyAbsent(name string) string {
	if why := claimvalue.WhyAbsent(claimvalue.Pointer(name), v.claims.find); why != "" {
		return "; " + why + v.remark
	}
	return v.remark
}

// nearMiss points out a difference that is only one of type, such as true and "true".
func (b bound) nearMiss(claim jsontext.Value) string {
	if text, ok := claimvalue.Scalar(claim); ok && slices.Contains(slices.Concat(b.texts, b.literals), text) {
		return "; a string does not match a number or boolean"
	}
	return ""
}

// identity makes the checks on claims that the role names, which come last. It returns nil if any check
// of the attempt has failed.
func (v *verification) identity() *external.Identity {
	v.checkBoundClaims()
	id := &external.Identity{
		Meta:       make(map[string]string, len(v.rule.mapped)+1),
		Proof:      v.proof,
		BatchProof: v.batchProof,
	}
	user := v.claims[v.role.UserClaim]
	if v.role.UserClaimPointer {
		user = v.claims.find(v.role.UserClaim)
	}
	switch id.Name, _ = claimvalue.Scalar(user); {
	case user == nil:
		v.Fail("user_claim", refused("claim %q not found in token", v.role.UserClaim), "the token lacks the claim %q%s", v.role.UserClaim, v.whyAbsent(v.role.UserClaim))
	case id.Name == "":
		v.Fail("user_claim", refused("claim %q could not be converted to string", v.role.UserClaim), "the claim %q is %s, which is no name", v.role.UserClaim, show(user))
	default:
		v.Pass("user_claim")
	}
	for _, name := range v.rule.mapped {
		claim := v.claims.find(name)
		if text, ok := claimvalue.Scalar(claim); ok {
			id.Meta[v.role.Mappings[name]] = text
		} else if claim != nil {
			v.Fail("claim_mappings."+name, refused("error converting claim '%s' to string", name), "the token has %s, and metadata holds no list or object", show(claim))
		}
	}
	if iss := v.claims.text("iss"); len(v.Config.JWT.PairIssuers()) > 1 { // two issuers may use one name for different callers
		id.Name, id.Meta[issuerKey] = iss+"#"+id.Name, iss
	}
	if id.Meta[roleKey] = v.Role.ShortName(); v.Failed() {
		return nil
	}
	return id
}
