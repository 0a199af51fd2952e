package grant

import "slices"

// Grant types of the token endpoint (RFC 6749).
const (
	AuthorizationCode = "authorization_code"
	RefreshToken      = "refresh_token"
	ClientCredentials = "client_credentials"
)

// Ways in which a client authenticates at the token endpoint (RFC 7591, section 2).
const (
	SecretBasic = "client_secret_basic"
	SecretPost  = "client_secret_post"
	NoSecret    = "none"
)

// Client defines how an application may use an issuer's token endpoint.
type Client struct {
	Issuer       string   `codec:"i"`
	Name         string   `codec:"n"` // the application's name, which is the client_id
	GrantTypes   []string `codec:"g"`
	Profiles     []string `codec:"p"` // in order of preference
	RedirectURIs []string `codec:"r,omitempty"`
	AuthMethod   string   `codec:"m"`
	AppRole      string   `codec:"a,omitempty"` // role whose secret IDs are the client's secrets; empty with NoSecret
	DPoP         bool     `codec:"d,omitempty"` // its tokens are bound to its key (RFC 9449); needs feature level 10
	Created      int64    `codec:"c,omitempty"` // Unix nanoseconds
	Updated      int64    `codec:"u,omitempty"` // Unix nanoseconds

	// NonceWithoutPKCE lets an OpenID Connect nonce take the place of PKCE. It needs feature level 11.
	NonceWithoutPKCE bool `codec:"o,omitempty"`

	// EndedBefore is a Unix time in seconds. Refresh token families that began earlier have ended.
	EndedBefore int64 `codec:"e,omitempty"`
}

// May reports whether the client may use a grant type.
func (c *Client) May(grantType string) bool { return slices.Contains(c.GrantTypes, grantType) }

// Public reports whether the client has no secret (RFC 6749, section 2.1).
func (c *Client) Public() bool { return c.AuthMethod == NoSecret }

// MayOmitPKCE reports whether a nonce is enough to protect the client's codes (RFC 9700, section 2.1.1).
func (c *Client) MayOmitPKCE() bool { return c.NonceWithoutPKCE && !c.Public() }

// Vouches reports whether a refresh token of the client is useless to a thief, because it needs the client's
// secret or the DPoP key with the given thumbprint, which may be "".
func (c *Client) Vouches(thumbprint string) bool { return !c.Public() || thumbprint != "" }
