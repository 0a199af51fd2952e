package jwt

import (
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
)

// AuthorizeRequest is a gateway's request to check an end user's credentials.
type AuthorizeRequest struct {
	Options   VerifyOptions // checks to apply; SingleUse is ignored, as a gateway may check one end-user request twice, and so is AllowBound
	Err       error         // error from parsing Options; returned only if the gateway passes the policy check
	Presented bool          // whether the end user sent any credentials
	Token     string        // the end user's token; "" unless exactly one was sent
	Proof     *Proof        // nil unless the token came with the scheme DPoP
	Unwrap    bool          // whether the gateway asks for the token's JWT
}

// Access is the outcome of [Service.Authorize]. The zero value denies access.
type Access int

const (
	Denied            Access = iota // the credentials are invalid; the reason is not disclosed
	NoToken                         // no credentials were presented
	InsufficientScope               // the token is valid but lacks a required scope
	Granted
)

// Decision is the response to a gateway. The claims are set only if Access is [Granted].
type Decision struct {
	Access                        Access
	Subject, ClientID, Scope, JTI string // the token's claim values, not sanitized, the first two with a foreign issuer's prefix; "" if absent
	Expires                       int64  // the token's expiry in Unix seconds, rounded down
	Claims                        []byte // the token's payload, verbatim
	JWT                           string // the signed token, with AuthorizeRequest.Unwrap
	ProofError                    error  // with Denied: why the token is valid and its proof is not; or nil
}

// Authorize decides whether a gateway should let a request through, using the same checks as
// [Service.Verify]. The gateway needs the "update" capability on jwt/authorize/:issuer, regardless
// of the HTTP method. The reason for a denial appears only in the audit record. With q.Unwrap the
// gateway also needs update on jwt/unwrap/:issuer, whatever the token is.
//
// Errors: errs.IssuerNotFound, errs.ProfileNotFound, errs.KeyDeleted, errs.BadRequest, q.Err,
// errs.PermissionDenied, errs.Busy, errs.IssuerUnavailable.
func (s *Service) Authorize(c *node.Call, issuer string, q *AuthorizeRequest) (Decision, error) {
	var out Decision
	err := s.useIssuer(c, node.Operation{Name: "jwt/authorize", Need: policy.Update, Action: pass.Verify}, issuer, func(a *gate.Admission, i *IssuerView, u *keyring.Use) error {
		if q.Err != nil {
			return q.Err
		}
		if q.Unwrap {
			if err := requireUnwrap(c, issuer); err != nil {
				return err
			}
		}
		opts := q.Options
		opts.SingleUse, opts.AllowBound = false, false
		if !jose.ValidScopes(opts.Scope) {
			return errs.Errorf(errs.BadRequest, "scope must be a list of scopes separated by single spaces (RFC 6749, section 3.3)")
		}
		w, err := s.newVerifier(c, i, u, &opts)
		if err != nil {
			return err
		}
		if !q.Presented {
			out.Access, a.Record.Alg = NoToken, string(i.CurrentAlg())
			a.Note("reason", "no_token")
			return nil
		}
		w.proof = q.Proof
		t, err := w.verify(q.Token) // an empty token counts as malformed
		if err != nil {
			return err
		}
		w.record(a, q.Token, &t)
		if out = decisionOf(&t); out.Access == Granted && q.Unwrap {
			out.JWT = t.unwrap(a)
		}
		return nil
	})
	if err != nil {
		return Decision{}, err
	}
	return out, nil
}

func decisionOf(t *checkedToken) Decision {
	switch t.reason {
	case jose.ReasonNone:
		return Decision{
			Access: Granted, Subject: t.local(t.claims.Subject), ClientID: t.local(t.claims.ClientID), Scope: t.claims.Scope, JTI: t.claims.JTI,
			Expires: t.claims.Expires.Unix(), Claims: t.claims.Raw,
		}
	case jose.ReasonInsufficientScope:
		return Decision{Access: InsufficientScope}
	}
	return Decision{ProofError: t.proofError}
}
