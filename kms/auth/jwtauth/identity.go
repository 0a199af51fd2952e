package jwtauth

import (
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/internal/claimvalue"
)

// identity makes the checks on claims that the role names, which come last. It returns nil if any check
// of the attempt has failed.
func (v *verification) identity() *external.Identity {
	v.Report(v.checkBoundClaims()...)

	name, check := v.userName()
	v.Report(check)

	meta, failures := v.mapClaims()
	v.Report(failures...)
	if v.Failed() {
		return nil
	}

	if len(v.Config.JWT.PairIssuers()) > 1 { // two issuers may use one name for different callers
		iss := v.claims.text("iss")
		name = iss + "#" + name
		meta[issuerKey] = iss
	}
	meta[roleKey] = v.Role.ShortName()
	return &external.Identity{Name: name, Meta: meta, Proof: v.proof, BatchProof: v.batchProof}
}

// userName returns the value of the role's user_claim. It rejects a token without one, because the audit log
// couldn't name the caller (invariant 1: nothing happens without an audit record).
func (p *applicant) userName() (string, external.Check) {
	claim := p.role.UserClaim
	value := p.claims[claim]
	if p.role.UserClaimPointer {
		value = p.claims.find(claim)
	}
	if value == nil {
		return "", external.Failed("user_claim", refused("claim %q not found in token", claim),
			"the token lacks the claim %q%s", claim, p.whyAbsent(claim))
	}

	name, _ := claimvalue.Scalar(value)
	if name == "" {
		return "", external.Failed("user_claim", refused("claim %q could not be converted to string", claim),
			"the claim %q is %s, which is no name", claim, show(value))
	}
	return name, external.Passed("user_claim")
}

// mapClaims returns the metadata that claim_mappings selects. It skips a missing claim, and rejects a list or an
// object.
func (p *applicant) mapClaims() (meta map[string]string, failures []external.Check) {
	meta = make(map[string]string, len(p.rule.mapped)+1)
	for _, name := range p.rule.mapped {
		claim := p.claims.find(name)
		text, isScalar := claimvalue.Scalar(claim)

		switch {
		case isScalar:
			meta[p.role.Mappings[name]] = text
		case claim != nil:
			told := refused("error converting claim '%s' to string", name)
			failures = append(failures, external.Failed("claim_mappings."+name, told,
				"the token has %s, and metadata holds no list or object", show(claim)))
		}
	}
	return meta, failures
}
