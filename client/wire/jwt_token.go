package wire

import (
	"errors"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// JWTSignRequest is the body of POST jwt/sign/:issuer/:profile. Set either the embedded
// JWTSignInput or BatchInput. An empty, non-nil BatchInput counts as set.
type JWTSignRequest struct {
	JWTSignInput
	// Context describes the end user's request (ip, user_agent and so on). It is audited but never
	// put in the token. It holds at most 16 entries of 256 bytes each.
	Context    map[string]string  `json:"context,omitzero"`
	BatchInput Batch[JWTSignItem] `json:"batch_input,omitzero"`
}

// JWTSignInput specifies one token to issue.
type JWTSignInput struct {
	Subject   *string        `json:"sub,omitzero"`
	Audience  Audience       `json:"aud,omitzero"`
	Scope     string         `json:"scope,omitzero"`  // space-separated scopes
	TTL       Duration       `json:"ttl,omitzero"`    // time from nbf to exp; defaults to the profile's ttl
	NotBefore Duration       `json:"nbf,omitzero"`    // delay from now until the token becomes valid
	Claims    jsontext.Value `json:"claims,omitzero"` // additional claims as a JSON object, copied into the token byte for byte

	// ScopeList takes the place of Scope for a profile whose scope_format is list. It is sent as scope; see
	// [JWTSignBody].
	ScopeList []string `json:"-"`
}

// JWTSignItem is one token in a batch.
type JWTSignItem struct {
	JWTSignInput
	Reference string `json:"reference,omitzero"` // caller's label for this item, echoed in its result
}

// JWTSignData is a token that was issued.
type JWTSignData struct {
	Token     Secret    `json:"token"`
	JTI       string    `json:"jti"`
	KID       string    `json:"kid"`
	ExpiresAt time.Time `json:"expires_at"`
}

// JWTSignResult is the result for one item of a batch sign request.
type JWTSignResult struct {
	Token     Secret    `json:"token,omitzero"`
	JTI       string    `json:"jti,omitzero"`
	KID       string    `json:"kid,omitzero"`
	ExpiresAt time.Time `json:"expires_at,omitzero"`
	ItemError
	Reference string `json:"reference"`
}

// JWTVerifyRequest is the body of POST jwt/verify/:issuer. Token is required unless BatchInput is
// present. The other fields apply to every token.
type JWTVerifyRequest struct {
	Token      Secret               `json:"token,omitzero"`
	Audience   string               `json:"audience,omitzero"`    // audience that the token's aud claim must contain
	Typ        string               `json:"typ,omitzero"`         // typ header that the token must have; defaults to the profile's typ. If neither is given, any typ is accepted
	Profile    string               `json:"profile,omitzero"`     // profile whose typ, aud, sub, scope and forced claims the token must match
	Scope      string               `json:"scope,omitzero"`       // scopes that the token must have
	MaxAge     Duration             `json:"max_age,omitzero"`     // maximum age of the token, measured from its iat claim
	SingleUse  bool                 `json:"single_use,omitzero"`  // if true, the token is accepted only once
	Explain    bool                 `json:"explain,omitzero"`     // if true, the response also lists every check; the verdict is the same
	AllowBound bool                 `json:"allow_bound,omitzero"` // the caller checks the DPoP proof of a token that is bound to a key; otherwise such a token is inactive, with bad_proof
	BatchInput Batch[JWTVerifyItem] `json:"batch_input,omitzero"`
}

// JWTVerifyItem is one token in a batch.
type JWTVerifyItem struct {
	Token     Secret `json:"token,omitzero"`
	Reference string `json:"reference,omitzero"` // caller's label for this item, echoed in its result
}

// JWTVerifyData is the result of verifying a token. For an active token, the Claims and Header
// fields hold the JSON exactly as it was signed. For an inactive token, the Reason field says why
// it was rejected.
type JWTVerifyData struct {
	Active bool           `json:"active"`
	Reason JWTReason      `json:"reason,omitzero"`
	Claims jsontext.Value `json:"claims,omitzero"`
	Header jsontext.Value `json:"header,omitzero"`
	Checks []JWTCheck     `json:"checks,omitzero"` // every check and its result, if the request has explain

	TokenType string `json:"token_type,omitzero"` // DPoP if the token is bound to the key in its claim cnf; it is then active only with allow_bound
	Subject   string `json:"subject,omitzero"`    // for a foreign issuer: the token's sub, in the form that the issuer's subject gives it
	ClientID  string `json:"client_id,omitzero"`  // for a foreign issuer: the token's client_id, after the prefix of subject
}

// JWTVerifyResult is the result for one item of a batch verify request.
type JWTVerifyResult struct {
	JWTVerifyData
	ItemError
	Reference string `json:"reference"`
}

// JWTReason explains why a token is not active. Later releases may add reasons.
type JWTReason string

// Reasons for rejecting a token, in the order they are checked.
const (
	ReasonMalformed         JWTReason = "malformed"          // the input is not a signed token, or its claims are malformed
	ReasonBadSignature      JWTReason = "bad_signature"      // the signature or algorithm does not match the key named by kid
	ReasonUnknownKey        JWTReason = "unknown_key"        // kid names none of the issuer's usable key versions
	ReasonWrongType         JWTReason = "wrong_type"         // typ is not the required type, or the claims do not fit the required profile
	ReasonWrongIssuer       JWTReason = "wrong_issuer"       // the iss claim does not match this issuer
	ReasonWrongAudience     JWTReason = "wrong_audience"     // aud lacks the required audience
	ReasonExpired           JWTReason = "expired"            // the token is past its exp, or older than max_age
	ReasonNotYetValid       JWTReason = "not_yet_valid"      // the token's nbf or iat is in the future
	ReasonRevoked           JWTReason = "revoked"            // the token was revoked by jti, subject or client
	ReasonKeyCompromised    JWTReason = "key_compromised"    // the signing key is compromised, so the token may be forged
	ReasonBadProof          JWTReason = "bad_proof"          // the token is bound to a key, and the request has no valid proof of it; or the reverse
	ReasonInsufficientScope JWTReason = "insufficient_scope" // a required scope is missing
	ReasonReplayed          JWTReason = "replayed"           // a single-use token was already used
)

// ErrWantAudience is returned if aud is neither a string nor a list of strings.
var ErrWantAudience = errors.New("want a string or a list of strings")

// Audience is the aud field of a request: a string or a list of strings. Null and an absent field
// decode to nil; an empty list counts as present.
type Audience []string

// UnmarshalJSONFrom returns [ErrWantAudience] for a value of any other type.
func (a *Audience) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	switch dec.PeekKind() {
	case 'n':
		*a = nil
		return dec.SkipValue()
	case '"':
		text, err := dec.ReadToken()
		if err != nil {
			return err
		}
		*a = Audience{text.String()}
		return nil
	case '[':
	default:
		return ErrWantAudience
	}
	if _, err := dec.ReadToken(); err != nil {
		return err
	}
	list := Audience{}
	for dec.PeekKind() == '"' {
		text, err := dec.ReadToken()
		if err != nil {
			return err
		}
		list = append(list, text.String())
	}
	if dec.PeekKind() != ']' {
		return ErrWantAudience
	}
	*a = list
	_, err := dec.ReadToken()
	return err
}

// MarshalJSONTo writes null for nil, and a list otherwise.
func (a Audience) MarshalJSONTo(enc *jsontext.Encoder) error {
	if a == nil {
		return enc.WriteToken(jsontext.Null)
	}
	return json.MarshalEncode(enc, []string(a))
}
