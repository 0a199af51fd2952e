package jose

// Reason explains why a token was rejected. Clients depend on these values: add new ones, but never
// change existing ones.
type Reason string

const (
	ReasonNone              Reason = "" // the token is valid
	ReasonMalformed         Reason = "malformed"
	ReasonBadSignature      Reason = "bad_signature"
	ReasonUnknownKey        Reason = "unknown_key"
	ReasonWrongType         Reason = "wrong_type"
	ReasonWrongIssuer       Reason = "wrong_issuer"
	ReasonWrongAudience     Reason = "wrong_audience"
	ReasonExpired           Reason = "expired"
	ReasonNotYetValid       Reason = "not_yet_valid"
	ReasonRevoked           Reason = "revoked"
	ReasonKeyCompromised    Reason = "key_compromised"
	ReasonInsufficientScope Reason = "insufficient_scope"
	ReasonReplayed          Reason = "replayed"
	ReasonBadProof          Reason = "bad_proof"
)

// Reasons returns all rejection reasons in the order in which they are checked. A token is rejected
// with the first reason that applies.
//
// There is one exception. ReasonWrongType is also used for claims that do not fit a profile, and
// that check runs after the checks of the token's timestamps.
func Reasons() []Reason {
	return []Reason{
		ReasonMalformed, ReasonBadSignature, ReasonUnknownKey, ReasonWrongType, ReasonWrongIssuer, ReasonWrongAudience,
		ReasonExpired, ReasonNotYetValid, ReasonRevoked, ReasonKeyCompromised, ReasonBadProof, ReasonInsufficientScope, ReasonReplayed,
	}
}
