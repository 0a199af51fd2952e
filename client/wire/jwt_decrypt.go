package wire

import "github.com/go-json-experiment/json/jsontext"

// JWTDecryptRequest is the body of POST jwt/decrypt/:issuer. Token is a compact JWE that contains a
// signed JWT. The other fields apply to that inner token, as in [JWTVerifyRequest].
type JWTDecryptRequest struct {
	Token     Secret   `json:"token,omitzero"`
	Audience  string   `json:"audience,omitzero"`
	Typ       string   `json:"typ,omitzero"`
	Profile   string   `json:"profile,omitzero"`
	Scope     string   `json:"scope,omitzero"`
	MaxAge    Duration `json:"max_age,omitzero"`
	SingleUse bool     `json:"single_use,omitzero"` // accept the token only once
}

// JWTDecryptData is the result of decrypting and verifying a token. For an active token, Signed and
// Encrypted report the checks made (only the signature proves its origin), and Claims and Header
// are the exact bytes from the inner token. For an inactive token, only Reason is set.
type JWTDecryptData struct {
	Active    bool           `json:"active"`
	Reason    JWTReason      `json:"reason,omitzero"`
	Signed    bool           `json:"signed,omitzero"`    // the issuer signed the token
	Encrypted bool           `json:"encrypted,omitzero"` // the token was encrypted with a Signet key named by one of the issuer's profiles
	Claims    jsontext.Value `json:"claims,omitzero"`
	Header    jsontext.Value `json:"header,omitzero"`
}
