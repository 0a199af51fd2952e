package resttest

import (
	"net/http"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// CreateToken returns a new child of the client's token.
func (c Client) CreateToken(body any) string {
	c.T.Helper()
	return c.Post("auth/token/create", body).Token()
}

// WritePolicy stores a policy.
func (c Client) WritePolicy(name, rules string) {
	c.T.Helper()
	c.Post("sys/policies/acl/"+name, Fields{"policy": rules}).WantStatus(http.StatusNoContent)
}

// TokenWithPolicy stores a policy, and returns a new token that has it and the default policy.
func (c Client) TokenWithPolicy(name, rules string) string {
	c.T.Helper()
	c.WritePolicy(name, rules)
	return c.CreateToken(Fields{"policies": []string{name}})
}

// CreateAppRole writes a role at auth/approle, and returns credentials for it.
func (c Client) CreateAppRole(name string, settings Fields) (roleID, secretID string) {
	c.T.Helper()
	path := "auth/approle/role/" + name
	c.Post(path, settings).WantOK()

	roleID = c.Get(path + "/role-id").WantOK().Value("data.role_id")
	secretID = c.Post(path+"/secret-id", nil).WantOK().Value("data.secret_id")
	return roleID, secretID
}

// WrappingKey waits for the node to generate the key that wraps imported keys, and returns its public key as PEM.
func (c Client) WrappingKey() string {
	c.T.Helper()
	key, err := daemon.AwaitWrappingKey(func() (int, []byte, error) {
		resp := c.Get(daemon.WrappingKeyPath)
		return resp.Code, resp.Body.Bytes(), nil
	})
	if err != nil {
		c.T.Fatalf("read the wrapping key: %v", err)
	}
	return key
}

// RedirectURI is the redirect URI of the sample OAuth clients.
const RedirectURI = "https://shop.example/cb"

// CreateSampleIssuer creates the issuer "acme" with the profiles "access" and "stock", the public client "shop", and
// the confidential client "web". It returns the secret of "web".
func (c Client) CreateSampleIssuer() (secret string) {
	c.T.Helper()
	c.Post("jwt/issuers/acme", Fields{
		"issuer":                 "https://signet.example/issuers/acme",
		"authorization_endpoint": "https://login.example/authorize",
		"deletion_allowed":       true,
	}).WantOK()
	c.Post("jwt/issuers/acme/profiles/access", OrdersProfile()).WantOK()
	c.Post("jwt/issuers/acme/profiles/stock", `{"audience":["api://stock"],"scopes":["stock:read"]}`).WantOK()

	c.Post("identity/applications/shop", Fields{"policies": "shop"}).WantOK()
	c.Post("jwt/issuers/acme/clients/shop", PublicClient()).WantOK()

	c.WritePolicy("web", `path "jwt/sign/acme/*" { capabilities = ["update"] }`)
	c.Post("identity/applications/web", Fields{"policies": "web"}).WantOK()
	_, secret = c.CreateAppRole("web", Fields{"application": "web"})
	c.Post("jwt/issuers/acme/clients/web", ConfidentialClient()).WantOK()
	return secret
}

// OrdersProfile returns the settings of the sample profile "access".
func OrdersProfile() Fields {
	return Fields{
		"audience": []string{"api://orders"},
		"scopes":   []string{"orders:read", "orders:write"},
		"ttl":      900,
	}
}

// PublicClient returns the settings of the sample client "shop".
func PublicClient() Fields {
	return Fields{
		"grant_types":                []string{"authorization_code", "refresh_token"},
		"profiles":                   []string{"access"},
		"redirect_uris":              []string{RedirectURI},
		"token_endpoint_auth_method": "none",
		"dpop_bound_access_tokens":   false,
	}
}

// ConfidentialClient returns the settings of the sample client "web".
func ConfidentialClient() Fields {
	return Fields{
		"grant_types":   []string{"authorization_code", "refresh_token", "client_credentials"},
		"profiles":      []string{"access", "stock"},
		"redirect_uris": []string{RedirectURI},
	}
}
