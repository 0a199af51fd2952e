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

// OAuthClient is the body of PUT jwt/issuers/:issuer/clients/:client, which defines how the
// application of that name may use the issuer's token endpoint. A PUT replaces the whole client. The
// response data is [OAuthClientData].
type OAuthClient struct {
	GrantTypes   []string `json:"grant_types,omitzero"`   // any of authorization_code (the default), refresh_token and client_credentials
	Profiles     []string `json:"profiles,omitzero"`      // profiles of the client's access tokens; required. client_credentials uses the first that fits
	RedirectURIs []string `json:"redirect_uris,omitzero"` // required with authorization_code; they match exactly, except for the port of a loopback address

	AuthMethod string `json:"token_endpoint_auth_method,omitzero"` // client_secret_basic (the default), client_secret_post or none
	AppRole    string `json:"approle,omitzero"`                    // the application's role whose secret ids are the client's secrets; default the client's name
	DPoPBound  Bool   `json:"dpop_bound_access_tokens,omitzero"`   // bind the client's tokens to its key (RFC 9449); a client without a secret must say true or false
}

// OAuthClientData is the response data for GET and PUT jwt/issuers/:issuer/clients/:client.
type OAuthClientData struct {
	Name   string `json:"name"`   // the client_id
	Issuer string `json:"issuer"` // the issuer's name
	OAuthClient
	CreationTime time.Time `json:"creation_time"`
	UpdateTime   time.Time `json:"update_time"`
}

// ConsentRequest is the body of POST jwt/grant/:issuer/:profile, by which a login server reports that
// a user has logged in and consented. The response data is [ConsentData].
type ConsentRequest struct {
	ClientID string         `json:"client_id"`
	Subject  string         `json:"sub"`
	Audience Audience       `json:"aud,omitzero"`    // default the profile's only audience
	Scope    string         `json:"scope,omitzero"`  // space-separated; added to the grant's scope
	Claims   jsontext.Value `json:"claims,omitzero"` // identity claims and the profile's per_login ones travel in the refresh token; all others replace the grant's rights

	RedirectURI         string `json:"redirect_uri,omitzero"`          // with this and code_challenge, the response is an authorization code; without them, it has the tokens themselves. In JSON, "" and null are refused; the SDK omits ""
	CodeChallenge       string `json:"code_challenge,omitzero"`        // PKCE (RFC 7636)
	CodeChallengeMethod string `json:"code_challenge_method,omitzero"` // only S256, the default
	Nonce               string `json:"nonce,omitzero"`                 // the client's nonce, for the login's first ID token; at most 512 bytes
	DPoPJKT             string `json:"dpop_jkt,omitzero"`              // thumbprint of the client's DPoP key, to which the code or the tokens are bound (RFC 9449, section 10)

	Context map[string]string `json:"context,omitzero"` // describes the user's request for the audit log
}

// ConsentData holds an authorization code, or an access token and a refresh token.
type ConsentData struct {
	Code      Secret    `json:"code,omitzero"`
	Token     Secret    `json:"token,omitzero"`
	JTI       string    `json:"jti,omitzero"`
	KID       string    `json:"kid,omitzero"`
	ExpiresAt time.Time `json:"expires_at"` // of the code or the access token

	RefreshToken     Secret    `json:"refresh_token,omitzero"`      // absent unless the client has the grant type refresh_token
	RefreshExpiresAt time.Time `json:"refresh_expires_at,omitzero"` // when the refresh token expires if it is not used

	TokenType string `json:"token_type,omitzero"` // DPoP if the access token is bound to a key; otherwise absent
	IDToken   Secret `json:"id_token,omitzero"`   // with the scope openid
	Family    string `json:"family,omitzero"`     // the login's id, by which jwt/revoke ends it
}

// GrantRequest is the body of POST jwt/grant/:issuer, which replaces the scope and the rights of an
// existing grant. They apply from the next refresh on. The response data is [Grant].
type GrantRequest struct {
	ClientID string         `json:"client_id"`
	Subject  string         `json:"sub"`
	Scope    *string        `json:"scope"`           // required; may be empty
	Claims   jsontext.Value `json:"claims,omitzero"` // the rights, at most 4 KiB; absent means none
}

// GrantsRequest is the body of POST jwt/grants/:issuer. The response data is [Grants].
type GrantsRequest struct {
	Subject string `json:"sub"`
}

// Grants lists a user's grants at one issuer, sorted by client.
type Grants struct {
	Grants []Grant `json:"grants"`
}

// Grant is what a user has allowed one client.
type Grant struct {
	ClientID      string         `json:"client_id"`
	Scope         string         `json:"scope"`
	Claims        jsontext.Value `json:"claims"` // the rights, as a JSON object
	Created       time.Time      `json:"created"`
	Used          time.Time      `json:"used"`           // the latest login or refresh
	RefreshTokens int            `json:"refresh_tokens"` // logins that can still refresh; at most 200
	Logins        []GrantLogin   `json:"logins"`         // the least recently used first
}

// GrantLogin is one login of a user at a client, such as that of one device.
type GrantLogin struct {
	Family    string    `json:"family"`       // the login's id, as in the response of jwt/grant and in audit records
	SID       string    `json:"sid,omitzero"` // the claim sid that the login was given
	Created   time.Time `json:"created"`
	Used      time.Time `json:"used"`       // the latest refresh
	ExpiresAt time.Time `json:"expires_at"` // when the login ends if it does not refresh
}

// Types of access tokens (RFC 6750; RFC 9449, section 5).
const (
	TokenTypeBearer = "Bearer"
	TokenTypeDPoP   = "DPoP"
)

// TokenResponse is the response of POST /issuers/:issuer/token (RFC 6749, section 5.1).
type TokenResponse struct {
	AccessToken  Secret `json:"access_token"`
	TokenType    string `json:"token_type"` // Bearer, or DPoP for a token that is bound to a key
	ExpiresIn    int64  `json:"expires_in"` // seconds
	Scope        string `json:"scope,omitzero"`
	RefreshToken Secret `json:"refresh_token,omitzero"`
	IDToken      Secret `json:"id_token,omitzero"` // with the scope openid (OpenID Connect Core 1.0, section 3.1.3.3)
}
