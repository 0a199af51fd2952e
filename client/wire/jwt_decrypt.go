package wire

import "github.com/go-json-experiment/json/jsontext"

// JWTDecryptRequest is the body of POST jwt/decrypt/:issuer. The Token field holds a compact JWE
// that contains a signed JWT. The other fields apply to that inner token, as in [JWTVerifyRequest].
type JWTDecryptRequest struct {
	Token      Secret   `json:"token,omitzero"`
	Audience   string   `json:"audience,omitzero"`
	Typ        string   `json:"typ,omitzero"`
	Profile    string   `json:"profile,omitzero"`
	Scope      string   `json:"scope,omitzero"`
	MaxAge     Duration `json:"max_age,omitzero"`
	SingleUse  bool     `json:"single_use,omitzero"`  // if true, the token is accepted only once
	Explain    bool     `json:"explain,omitzero"`     // if true, the response also lists every check; the verdict is the same
	AllowBound bool     `json:"allow_bound,omitzero"` // the caller checks the DPoP proof of a token that is bound to a key
}

// JWTDecryptData is the result of decrypting and verifying a token. For an inactive token, only the
// Reason and Checks fields are set. For an active token, it holds the inner token's claims and
// header, byte for byte. The Signed and Encrypted fields report which checks were made. Only the
// signature proves the token's origin.
type JWTDecryptData struct {
	Active    bool           `json:"active"`
	Reason    JWTReason      `json:"reason,omitzero"`
	Signed    bool           `json:"signed,omitzero"`    // true if the issuer signed the inner token
	Encrypted bool           `json:"encrypted,omitzero"` // true if the token was encrypted with the transit key of one of the issuer's profiles
	Claims    jsontext.Value `json:"claims,omitzero"`
	Header    jsontext.Value `json:"header,omitzero"`
	Checks    []JWTCheck     `json:"checks,omitzero"`     // every check and its result, if the request has explain
	TokenType string         `json:"token_type,omitzero"` // as in JWTVerifyData
}
