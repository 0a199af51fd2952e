package access

import (
	"encoding/base64"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/kms/internal/claimvalue"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/stored"
)

// LoginProof is the part of a JWT or OIDC login's authstate.Token.Proof that approvals read.
type LoginProof struct {
	Trust  string `json:"t"`          // authstate.LoginTrust
	Issuer string `json:"i,omitzero"` // authstate.JWTConfig.IssuerName
	Claims string `json:"c,omitzero"` // a JSON object
	// SharedSubject means that the role has a bound_subject, so the subject doesn't tell its users apart.
	SharedSubject bool `json:"b,omitzero"`
}

// PersonClaims are the claims that identify a person (OpenID Connect Core 1.0, sections 5.1 and 5.7).
type PersonClaims struct {
	Subject       jsontext.Value `json:"sub,omitzero"`
	Email         jsontext.Value `json:"email,omitzero"`
	EmailVerified jsontext.Value `json:"email_verified,omitzero"`
}

// readProof decodes the proof of a login's token. A token of an older release may have none, which gives zero values.
func readProof(t *authstate.Token) (proof LoginProof, person PersonClaims) {
	if t != nil && json.Unmarshal(t.Proof.Reveal(), &proof) == nil {
		_ = json.Unmarshal([]byte(proof.Claims), &person) // the login validated the claims, if there are any
	}
	return proof, person
}

// LoginSubject returns the sub claim of the login from which t descends, or "" if the token doesn't record one.
func LoginSubject(v *replica.View, t *authstate.Token) string {
	_, person := readProof(loginToken(v, t))
	return claimText(person.Subject)
}

// account returns the value of approval.Identity.Account. Requests store it, so its form must never change.
func (p LoginProof) account(person PersonClaims) string {
	subject := claimText(person.Subject)
	if subject == "" || p.SharedSubject {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(stored.BasedOn(&[]string{p.Issuer, subject}).Sum)
}

// isUnverifiedEmail reports whether a login's name is an address that the provider says it hasn't verified. Some
// providers send email_verified as a string, and some never send it.
func (p PersonClaims) isUnverifiedEmail(name string) bool {
	namedByEmail := strings.EqualFold(name, claimText(p.Email)) && name != claimText(p.Subject)
	return namedByEmail && strings.EqualFold(claimText(p.EmailVerified), "false")
}

func claimText(claim jsontext.Value) string {
	text, _ := claimvalue.Scalar(claim)
	return text
}
