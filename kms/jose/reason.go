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
)

// Reasons returns all reasons in the order they are checked. The first that applies is reported.
// One check comes later: claims that do not fit a profile give ReasonWrongType after the times.
func Reasons() []Reason {
	return []Reason{
		ReasonMalformed, ReasonBadSignature, ReasonUnknownKey, ReasonWrongType, ReasonWrongIssuer, ReasonWrongAudience,
		ReasonExpired, ReasonNotYetValid, ReasonRevoked, ReasonKeyCompromised, ReasonInsufficientScope, ReasonReplayed,
	}
}
