package wire

import (
	"time"

	"github.com/go-json-experiment/json/jsontext"
)

// Grant types of an issuer's token endpoint (RFC 6749).
const (
	GrantAuthorizationCode = "authorization_code"
	GrantRefreshToken      = "refresh_token"
	GrantClientCredentials = "client_credentials"
)

// Ways in which a client authenticates at the token endpoint (RFC 7591, section 2).
const (
	AuthSecretBasic = "client_secret_basic"
	AuthSecretPost  = "client_secret_post"
	AuthNone        = "none"
)

// OAuthClient defines how the application of the same name may use an issuer's token endpoint. A write replaces all of
// the client's settings.
//
// It is the body of PUT jwt/issuers/:issuer/clients/:client. The response data is [OAuthClientData].
type OAuthClient struct {
	// The grant types that the client may use.
	GrantTypes []string `json:"grant_types,omitzero" default:"authorization_code" enum:"authorization_code refresh_token client_credentials" widens:"add"`
	// The profiles of the client's access tokens. The `client_credentials` grant uses the first profile that fits the
	// request.
	Profiles []string `json:"profiles,omitzero" api:"required" widens:"order"`
	// The URIs that an authorization code may be sent to, required for the `authorization_code` grant. They must match
	// exactly, except for the port of a loopback address.
	RedirectURIs []string `json:"redirect_uris,omitzero" widens:"add"`

	// How the client authenticates at the token endpoint. Use `none` for a public client, which can't keep a secret.
	AuthMethod string `json:"token_endpoint_auth_method,omitzero" default:"client_secret_basic" enum:"client_secret_basic client_secret_post none"`
	// The AppRole role whose secret IDs are the client's secrets, by default the role with the client's name. It must
	// belong to the client's application.
	AppRole string `json:"approle,omitzero"`
	// Bind the client's tokens to its DPoP key (RFC 9449). A public client must set this explicitly, to `true` or
	// `false`.
	DPoPBound Bool `json:"dpop_bound_access_tokens,omitzero" widens:"off"`
	// Let a confidential OpenID Connect client send a nonce in place of PKCE. The client must check the nonce in the ID
	// token before it uses any token (RFC 9700, section 2.1.1).
	NonceWithoutPKCE Bool `json:"allow_nonce_without_pkce,omitzero" widens:"on"`
}

// OAuthClientData is an OAuth client with its settings.
//
// It is the response data for GET and PUT jwt/issuers/:issuer/clients/:client.
type OAuthClientData struct {
	Name   string `json:"name"`   // The client's name, which is its `client_id`.
	Issuer string `json:"issuer"` // The issuer's name.
	OAuthClient
	CreationTime time.Time `json:"creation_time"` // When the client was created.
	UpdateTime   time.Time `json:"update_time"`   // When the client was last written.
}

// ConsentRequest is a login server's report that a user has logged in and consented. With `redirect_uri`, the
// response has an authorization code. Without it, the response has the tokens themselves.
//
// It is the body of POST jwt/grant/:issuer/:profile. The response data is [ConsentData].
type ConsentRequest struct {
	// The OAuth client that the user logged in to.
	ClientID string `json:"client_id" api:"required"`
	// The user, as named in the `sub` claim. It can have at most 1,024 bytes, and must differ from `client_id`.
	Subject string `json:"sub" api:"required"`
	// The audiences of the access tokens. If the profile lists exactly one audience, that is the default.
	Audience Audience `json:"aud,omitzero"`
	// The scopes that the user consented to, separated by spaces. They are added to the grant's scopes.
	Scope string `json:"scope,omitzero"`
	// Claims for the tokens, as a JSON object. Identity claims such as `email`, and those in the profile's
	// `claims.per_login`, stay with this login. All others replace the grant's rights, which the user's logins at this
	// client share.
	Claims jsontext.Value `json:"claims,omitzero"`

	// The client's redirect URI that the code will be sent to. An empty string or `null` is rejected.
	//
	// The SDK omits an empty string.
	RedirectURI string `json:"redirect_uri,omitzero"`
	// The client's PKCE challenge (RFC 7636). Every authorization code needs one, unless the client has
	// `allow_nonce_without_pkce` and sent a nonce.
	CodeChallenge string `json:"code_challenge,omitzero"`
	// How the PKCE challenge was derived. Send it only with `code_challenge`.
	CodeChallengeMethod string `json:"code_challenge_method,omitzero" default:"S256" enum:"S256"`
	// The client's nonce for the login's first ID token, at most 512 bytes.
	Nonce string `json:"nonce,omitzero"`
	// The thumbprint of the client's DPoP key, to which the code or the tokens are bound (RFC 9449, section 10).
	DPoPJKT string `json:"dpop_jkt,omitzero"`

	// Facts about the user's request, such as `ip`, which the audit log records in plaintext. It can have at most 16
	// entries of 256 bytes each.
	Context map[string]string `json:"context,omitzero"`
}

// ConsentData is the result of a login: either an authorization code or the tokens themselves.
type ConsentData struct {
	Code      Secret    `json:"code,omitzero"`  // The authorization code, if the request had `redirect_uri`.
	Token     Secret    `json:"token,omitzero"` // The access token, if the request had no `redirect_uri`.
	JTI       string    `json:"jti,omitzero"`   // The access token's unique ID.
	KID       string    `json:"kid,omitzero"`   // The ID of the key that signed the access token.
	ExpiresAt time.Time `json:"expires_at"`     // When the code or the access token expires.

	// The refresh token, if the client has the `refresh_token` grant type.
	RefreshToken     Secret    `json:"refresh_token,omitzero"`
	RefreshExpiresAt time.Time `json:"refresh_expires_at,omitzero"` // When the refresh token expires if it isn't used.

	TokenType string `json:"token_type,omitzero"` // `DPoP` if the access token is bound to a key.
	IDToken   Secret `json:"id_token,omitzero"`   // The ID token, if the scope includes `openid`.
	Family    string `json:"family,omitzero"`     // The ID of the login's refresh token family. Use it to revoke this login.
}

// GrantRequest replaces the scopes and rights of an existing grant. The change applies from the next refresh.
//
// It is the body of POST jwt/grant/:issuer. The response data is [Grant].
type GrantRequest struct {
	ClientID string  `json:"client_id" api:"required"`  // The grant's OAuth client.
	Subject  string  `json:"sub" api:"required"`        // The grant's user.
	Scope    *string `json:"scope" api:"required zero"` // The new scopes, separated by spaces. It may be empty.
	// The new rights, as a JSON object of claims of at most 4 KiB. If you omit it, the grant loses all its rights.
	Claims jsontext.Value `json:"claims,omitzero"`
}

// GrantsRequest selects the user whose grants to list.
//
// It is the body of POST jwt/grants/:issuer. The response data is [Grants].
type GrantsRequest struct {
	Subject string `json:"sub" api:"required"` // The user, as named in the `sub` claim.
}

// Grants is the list of a user's grants at one issuer.
type Grants struct {
	Grants []Grant `json:"grants"` // The grants, sorted by client.
}

// Grant is the access that a user has given one OAuth client.
type Grant struct {
	ClientID      string         `json:"client_id"`      // The OAuth client.
	Scope         string         `json:"scope"`          // The granted scopes, separated by spaces.
	Claims        jsontext.Value `json:"claims"`         // The rights: the claims that all of the grant's logins share.
	Created       time.Time      `json:"created"`        // When the grant was created.
	Used          time.Time      `json:"used"`           // The time of the latest login or refresh.
	RefreshTokens int            `json:"refresh_tokens"` // The number of logins that can still refresh, at most 200.
	Logins        []GrantLogin   `json:"logins"`         // The logins, with the least recently used first.
}

// GrantLogin is one login of a user at a client, such as the login on one device.
type GrantLogin struct {
	Family    string    `json:"family"`       // The ID of the login's refresh token family.
	SID       string    `json:"sid,omitzero"` // The login's `sid` claim, if it has one.
	Created   time.Time `json:"created"`      // When the user logged in.
	Used      time.Time `json:"used"`         // The time of the latest refresh.
	ExpiresAt time.Time `json:"expires_at"`   // When the login expires if it isn't refreshed.
}

// Types of access tokens (RFC 6750; RFC 9449, section 5).
const (
	TokenTypeBearer = "Bearer"
	TokenTypeDPoP   = "DPoP"
)

// TokenResponse is a successful response of an issuer's token endpoint (RFC 6749, section 5.1).
type TokenResponse struct {
	AccessToken  Secret `json:"access_token"`           // The access token.
	TokenType    string `json:"token_type"`             // `Bearer`, or `DPoP` for a token that is bound to a key.
	ExpiresIn    int64  `json:"expires_in"`             // The access token's lifetime, in seconds.
	Scope        string `json:"scope,omitzero"`         // The access token's scopes, separated by spaces.
	RefreshToken Secret `json:"refresh_token,omitzero"` // The refresh token to use next, if the client may refresh.
	IDToken      Secret `json:"id_token,omitzero"`      // The ID token, if the scope includes `openid`.
}
