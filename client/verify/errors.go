package verify

import (
	"errors"
	"fmt"
	"net/http"
)

// Reason says why a token is refused. The values are those of jwt/verify, and later releases may add some.
// A Reason is an error, so errors.Is(err, verify.Expired) works.
type Reason string

// The reasons.
const (
	Malformed         Reason = "malformed"          // not a signed JWT, or its claims are malformed
	BadSignature      Reason = "bad_signature"      // the signature or the algorithm is not that of its key
	UnknownKey        Reason = "unknown_key"        // the issuer does not publish its key
	WrongType         Reason = "wrong_type"         // an ID token, a refresh token or a code, or not of the required [Type]
	WrongIssuer       Reason = "wrong_issuer"       // its iss is another
	WrongAudience     Reason = "wrong_audience"     // its aud lacks the [Audience]
	Expired           Reason = "expired"            // past its exp, or older than [MaxAge]
	NotYetValid       Reason = "not_yet_valid"      // its nbf or iat is in the future
	Revoked           Reason = "revoked"            // Signet calls it inactive; see [CheckRevocation]
	BadProof          Reason = "bad_proof"          // bound to a key and without a valid proof of it, or the reverse
	InsufficientScope Reason = "insufficient_scope" // it lacks a required scope
)

func (r Reason) Error() string { return string(r) }

// Errors without a Reason.
var (
	// ErrNoToken means that a request presents no access token.
	ErrNoToken = errors.New("the request has no access token")
	// ErrUnavailable means that the token could not be checked, and may be good.
	ErrUnavailable = errors.New("the token cannot be checked now")
)

// ReasonOf returns the Reason in err, or "" if there is none.
func ReasonOf(err error) Reason {
	reason, _ := errors.AsType[Reason](err)
	return reason
}

// Status returns the HTTP status for an error of this package (RFC 6750, section 3.1): 400, 401, 403, or 503
// for [ErrUnavailable] and any other error. It is 200 for nil.
func Status(err error) int {
	r, refused := errors.AsType[*refusal](err)
	switch {
	case err == nil:
		return http.StatusOK
	case refused && r.code == invalidRequest:
		return http.StatusBadRequest
	case errors.Is(err, InsufficientScope):
		return http.StatusForbidden
	case ReasonOf(err) != "" || errors.Is(err, ErrNoToken):
		return http.StatusUnauthorized
	}
	return http.StatusServiceUnavailable
}

// The error codes of a challenge (RFC 6750, section 3.1; RFC 9449, sections 7.1 and 9).
const (
	invalidRequest    = "invalid_request"
	invalidToken      = "invalid_token"
	insufficientScope = "insufficient_scope"
	invalidProof      = "invalid_dpop_proof"
	useNonce          = "use_dpop_nonce"
)

// refusal is the error for a refused token. It quotes nothing from the token.
type refusal struct {
	reason Reason
	detail string
	code   string
	public bool // the token's sender may see the detail
}

func (r *refusal) Error() string {
	return "the token is rejected (" + string(r.reason) + "): " + r.detail
}

func (r *refusal) Unwrap() error { return r.reason }

// refuse returns a refusal whose cause the sender does not learn, as at Signet's endpoint for gateways.
func refuse(reason Reason, detail string) error {
	return &refusal{reason: reason, detail: detail, code: invalidToken}
}

// tell returns a refusal that the sender may read: it follows from the form of the request, or the token is
// valid otherwise.
func tell(reason Reason, code, detail string) error {
	return &refusal{reason: reason, detail: detail, code: code, public: true}
}

func unavailable(cause error) error { return fmt.Errorf("%w: %w", ErrUnavailable, cause) }
