package wire

import (
	"time"

	"github.com/go-json-experiment/json/jsontext"
)

// JWTRevokeRequest is the body of POST jwt/revoke/:issuer. Set either the embedded JWTRevocation or
// BatchInput.
type JWTRevokeRequest struct {
	JWTRevocation
	BatchInput Batch[JWTRevokeItem] `json:"batch_input,omitzero"`
}

// JWTRevocation selects the tokens to revoke. Set one of Token, JTI, Subject and ClientID. Subject
// and ClientID together remove the user's grant to that client, with its refresh and access tokens.
// Subject with SID or Family, and optionally ClientID, ends only that login.
type JWTRevocation struct {
	Token        Secret `json:"token,omitzero"` // a JWT, or a refresh token, which ends its family
	JTI          string `json:"jti,omitzero"`
	Expires      Int    `json:"exp,omitzero"`           // expiry of the token named by jti, in Unix seconds; optional
	Subject      string `json:"sub,omitzero"`           // revokes all tokens issued for this subject; in JSON, "" and null are refused beside the client_id of an OAuth client. The SDK omits "", so use its RevokeGrant
	ClientID     string `json:"client_id,omitzero"`     // revokes all tokens issued to this client
	IssuedBefore Int    `json:"issued_before,omitzero"` // limits a revocation by sub or client_id to tokens issued before this Unix time; default now
	SID          string `json:"sid,omitzero"`           // with sub: ends the user's logins that were given this claim sid
	Family       string `json:"family,omitzero"`        // with sub: ends the login with this id, as jwt/grants lists it
}

// JWTRevokeItem is one revocation in a batch.
type JWTRevokeItem struct {
	JWTRevocation
	Reference string `json:"reference,omitzero"` // caller's label for this item, echoed in its result
}

// EffectiveEverywhere is the value of JWTRevokeData.Effective. It means that no node accepts the
// revoked tokens any more.
const EffectiveEverywhere = "everywhere"

// JWTRevokeData describes a completed revocation.
type JWTRevokeData struct {
	JTI          string     `json:"jti,omitzero"`           // ID of the revoked token
	IssuedBefore int64      `json:"issued_before,omitzero"` // Unix time; the revocation covers tokens issued before it
	KeptUntil    *time.Time `json:"kept_until,omitzero"`    // when the server may forget the revocation, because all affected tokens will have expired
	Expired      bool       `json:"expired,omitzero"`       // true if the token had already expired or the login had ended, so no revocation was stored
	Effective    string     `json:"effective"`              // always "everywhere": every node enforces the revocation
}

// JWTRevokeBatch is the response data for a batch of revocations.
type JWTRevokeBatch struct {
	Results []JWTRevokeResult `json:"batch_results"`
}

// JWTRevokeResult is one result in a batch.
type JWTRevokeResult struct {
	JWTRevokeData
	ItemError
	Reference string `json:"reference"`
}

// Introspection is the response to POST jwt/introspect/:issuer (RFC 7662, section 2.2). For an
// inactive token, only Active is present.
type Introspection struct {
	Active    bool     `json:"active"`
	TokenType string   `json:"token_type,omitzero"`
	Issuer    string   `json:"iss,omitzero"`
	Subject   string   `json:"sub,omitzero"`
	Audience  Audience `json:"aud,omitzero"`
	ClientID  string   `json:"client_id,omitzero"`
	Scope     string   `json:"scope,omitzero"`
	JTI       string   `json:"jti,omitzero"`
	Expires   int64    `json:"exp,omitzero"` // the token's expiry in Unix seconds
	NotBefore int64    `json:"nbf,omitzero"`
	IssuedAt  int64    `json:"iat,omitzero"`

	Claims jsontext.Value `json:"-"` // raw JSON of the whole response, filled in by the Go client
}
