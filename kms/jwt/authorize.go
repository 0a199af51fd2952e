package jwt

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/policy"
)

// Question is what a gateway asks about the request of an end user.
type Question struct {
	Demand    Demand // SingleUse is not asked: a gateway may ask twice about one request
	Err       error  // what is wrong with the demands; told to those alone who may use the path
	Presented bool   // the end user showed something
	Token     string // what was shown; "" if it is not one bearer token
}

// Access is the answer to a gateway. Its zero value denies.
type Access int

const (
	Denied            Access = iota // what was shown is not good, and nobody is told why
	NoToken                         // nothing was shown
	InsufficientScope               // the token is good, and lacks a scope
	Granted
)

// Decision is the answer with the claims of a token that is good for it; without
// JWTGranted they are empty.
type Decision struct {
	Access                        Access
	Subject, ClientID, Scope, JTI string // "" where the token has none; any text
	Expires                       int64  // seconds since 1970, rounded down
	Claims                        []byte // as they stand in the token
}

// Authorize answers a gateway that has to let a request pass or not. It needs
// update on jwt/authorize/:issuer, whatever the method, and checks as VerifyJWT does.
// The reason of a denial is in the audit record alone.
//
// Errors: errs.IssuerNotFound, errs.ProfileNotFound, errs.KeyDeleted, errs.BadRequest, and
// q.Err.
func (s *Service) Authorize(c *node.Call, issuer string, q *Question) (Decision, error) {
	var out Decision
	err := s.useIssuer(c, node.Operation{Name: "jwt/authorize", Need: policy.Update, Action: pass.Verify}, issuer, func(a *gate.Admission, i *issuerView, u *keyring.Use) error {
		if q.Err != nil {
			return q.Err
		}
		demand := q.Demand
		demand.SingleUse = false
		if !jose.ValidScopes(demand.Scope) {
			return errs.Errorf(errs.BadRequest, "scope is scopes with one space between them (RFC 6749, section 3.3)")
		}
		w, err := s.newVerifier(c, i, u, &demand)
		if err != nil {
			return err
		}
		a.Record.Alg = i.Alg
		if !q.Presented {
			out.Access = NoToken
			a.Note("reason", "no_token")
			return nil
		}
		t, err := w.verify(q.Token) // "" is malformed, as a token is
		if err != nil {
			return err
		}
		a.Record.Input, a.Record.KID, a.Record.KeyVersion, a.Record.JTI = s.node.Hash(gate.HashToken, i.UUID, []byte(q.Token)), t.kid(), t.number(), t.jti()
		if t.reason != jose.ReasonNone {
			a.Note("reason", string(t.reason))
		}
		out = passage(&t)
		return nil
	})
	if err != nil {
		return Decision{}, err
	}
	return out, nil
}

func passage(t *checkedToken) Decision {
	switch t.reason {
	case jose.ReasonNone:
		return Decision{
			Access: Granted, Subject: t.claims.Subject, ClientID: t.claims.ClientID, Scope: t.claims.Scope, JTI: t.claims.JTI,
			Expires: t.claims.Expires.Unix(), Claims: t.claims.Raw,
		}
	case jose.ReasonInsufficientScope:
		return Decision{Access: InsufficientScope}
	}
	return Decision{}
}
