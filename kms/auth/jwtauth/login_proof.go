package jwtauth

import (
	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// loginProof returns what approvals need to know about a successful login. kept is a JSON object of its claims.
func (v *verification) loginProof(kept []byte) access.LoginProof {
	return access.LoginProof{
		Trust:         authstate.LoginTrust(v.config, v.role),
		Issuer:        v.config.IssuerName(),
		Claims:        string(kept),
		SharedSubject: v.role.Subject != "",
	}
}

// batchProof encodes the proof of a batch token. The token travels with every request, so it has claims only if the
// login has an email address, and only those that identify the person.
func (v *verification) batchProof() []byte {
	proof := access.LoginProof{Trust: authstate.LoginTrust(v.config, v.role)}
	if v.claims["email"] != nil {
		person, _ := json.Marshal(access.PersonClaims{ // parseClaims has checked the values
			Subject:       v.claims["sub"],
			Email:         v.claims["email"],
			EmailVerified: v.claims["email_verified"],
		})
		proof = v.loginProof(person)
	}

	text, _ := json.Marshal(proof) // all of its strings are UTF-8
	return text
}
