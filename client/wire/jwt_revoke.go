package wire

import (
	"time"

	"github.com/go-json-experiment/json/jsontext"
)

// JWTRevokeRequest revokes tokens of an issuer. Send either one revocation or `batch_input`.
//
// It is the body of POST jwt/revoke/:issuer.
type JWTRevokeRequest struct {
	JWTRevocation
	BatchInput Batch[JWTRevokeItem] `json:"batch_input,omitzero"` // Up to 1,000 revocations.
}

// JWTRevocation selects the tokens to revoke. Set one of `token`, `jti`, `sub`, and `client_id`. Setting both `sub`
// and `client_id` removes the user's grant to that client, with its refresh and access tokens. Setting `sub` with
// `sid` or `family`, and optionally `client_id`, revokes only that login.
type JWTRevocation struct {
	Token Secret `json:"token,omitzero"` // The token to revoke. A refresh token revokes its whole family.
	JTI   string `json:"jti,omitzero"`   // The unique ID of the token to revoke.
	// When the token named by `jti` expires, in Unix seconds. It lets Signet forget the revocation sooner.
	Expires Int `json:"exp,omitzero"`
	// The subject whose tokens to revoke. With the `client_id` of an OAuth client, an empty string or `null` is
	// rejected.
	//
	// The SDK omits an empty string, so use its RevokeGrant to remove a grant.
	Subject  string `json:"sub,omitzero"`
	ClientID string `json:"client_id,omitzero"` // The client whose tokens to revoke.
	// Revoke only the tokens issued before this time, in Unix seconds. It applies to `sub` or `client_id`, and the
	// default is now.
	IssuedBefore Int    `json:"issued_before,omitzero"`
	SID          string `json:"sid,omitzero"` // Revoke the user's logins that have this `sid` claim.
	// Revoke the user's login with this family ID, as listed in the user's grants.
	Family string `json:"family,omitzero"`
}

// JWTRevokeItem is one revocation in a batch.
type JWTRevokeItem struct {
	JWTRevocation
	Reference string `json:"reference,omitzero"` // Your label for this item, which its result repeats.
}

// EffectiveEverywhere is the value of JWTRevokeData.Effective. It means that no node accepts the
// revoked tokens any more.
const EffectiveEverywhere = "everywhere"

// JWTRevokeData describes a completed revocation.
type JWTRevokeData struct {
	JTI          string `json:"jti,omitzero"`           // The unique ID of the revoked token.
	IssuedBefore int64  `json:"issued_before,omitzero"` // Tokens issued before this time, in Unix seconds, are revoked.
	// When Signet can forget the revocation, because all affected tokens will have expired.
	KeptUntil *time.Time `json:"kept_until,omitzero"`
	// Whether the token or login had already expired, so that no revocation was stored.
	Expired bool `json:"expired,omitzero"`
	// Always `everywhere`, which means that every node enforces the revocation.
	Effective string `json:"effective"`
}

// JWTRevokeBatch is the response to a batch of revocations.
type JWTRevokeBatch struct {
	Results []JWTRevokeResult `json:"batch_results"` // The results, in the order of the request's items.
}

// JWTRevokeResult is the result of one revocation in a batch.
type JWTRevokeResult struct {
	JWTRevokeData
	ItemError
	Reference string `json:"reference"` // The label that you gave the item.
}

// Introspection is the response of the token introspection endpoint (RFC 7662, section 2.2). For an inactive token, it
// has only `active`.
type Introspection struct {
	Active    bool     `json:"active"`              // Whether the token is valid now.
	TokenType string   `json:"token_type,omitzero"` // The token's type, such as `Bearer` or `DPoP`.
	Issuer    string   `json:"iss,omitzero"`        // The token's issuer.
	Subject   string   `json:"sub,omitzero"`        // The token's subject.
	Audience  Audience `json:"aud,omitzero"`        // The token's audiences.
	ClientID  string   `json:"client_id,omitzero"`  // The client that the token was issued to.
	Scope     string   `json:"scope,omitzero"`      // The token's scopes, separated by spaces.
	JTI       string   `json:"jti,omitzero"`        // The token's unique ID.
	Expires   int64    `json:"exp,omitzero"`        // When the token expires, in Unix seconds.
	NotBefore int64    `json:"nbf,omitzero"`        // When the token becomes valid, in Unix seconds.
	IssuedAt  int64    `json:"iat,omitzero"`        // When the token was issued, in Unix seconds.

	Claims jsontext.Value `json:"-"` // raw JSON of the whole response, filled in by the Go client
}
