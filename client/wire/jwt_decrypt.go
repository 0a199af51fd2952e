package wire

import "github.com/go-json-experiment/json/jsontext"

// JWTDecryptRequest decrypts an encrypted token and verifies the signed JWT inside it. The requirements apply to that
// inner token.
//
// It is the body of POST jwt/decrypt/:issuer. The response data is [JWTDecryptData].
type JWTDecryptRequest struct {
	Token     Secret   `json:"token,omitzero" api:"required"` // The encrypted token, as a compact JWE.
	Audience  string   `json:"audience,omitzero"`             // An audience that the `aud` claim must contain.
	Typ       string   `json:"typ,omitzero"`                  // The `typ` header that the token must have.
	Profile   string   `json:"profile,omitzero"`              // A profile whose rules the token must satisfy.
	Scope     string   `json:"scope,omitzero"`                // The scopes that the token must have, separated by spaces.
	MaxAge    Duration `json:"max_age,omitzero"`              // The maximum age of the token, measured from its `iat` claim.
	SingleUse bool     `json:"single_use,omitzero"`           // Accept the token only once.
	Explain   bool     `json:"explain,omitzero"`              // List every check in the response. The result is the same.
	// Accept a token that is bound to a key. You must then check its DPoP proof yourself.
	AllowBound bool `json:"allow_bound,omitzero"`
}

// JWTDecryptData is the result of decrypting and verifying a token. For an inactive token, it has only `reason` and
// `checks`. Anyone can encrypt to a public key, so only the signature proves where the token came from.
type JWTDecryptData struct {
	Active bool      `json:"active"`          // Whether the token passed every check.
	Reason JWTReason `json:"reason,omitzero"` // Why the token is inactive, such as `expired`.
	Signed bool      `json:"signed,omitzero"` // Whether the issuer signed the inner token.
	// Whether the token was encrypted with the transit key of one of the issuer's profiles.
	Encrypted bool           `json:"encrypted,omitzero"`
	Claims    jsontext.Value `json:"claims,omitzero"`     // The inner token's claims, exactly as they were signed.
	Header    jsontext.Value `json:"header,omitzero"`     // The inner token's header, exactly as it was signed.
	Checks    []JWTCheck     `json:"checks,omitzero"`     // Every check and its result, if the request set `explain`.
	TokenType string         `json:"token_type,omitzero"` // `DPoP` if the token is bound to a key. Otherwise it is absent.
}
