package api_test

import (
	"encoding/base64"
	"net/url"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

// The PKCE example of RFC 7636, appendix B.
const (
	pkceVerifier  = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"
	pkceChallenge = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
)

const (
	redirectURI = resttest.RedirectURI
	clientsPath = "jwt/issuers/acme/clients/"
	consentPath = "jwt/grant/acme/access"
)

// These limits and names are promised to clients, so the tests state them independently of the server.
const (
	maxResources   = 64
	byteOrderMark  = "\ufeff"
	mediaJWT       = "application/jwt"
	demandAudience = "X-Signet-Audience"
	demandProof    = "X-Signet-Proof"
	demandJWT      = "X-Signet-Jwt"
)

func loginRequest(sub string) fields {
	return fields{"client_id": "shop", "sub": sub, "scope": "orders:read orders:write"}
}

func codeLoginRequest(sub string) fields {
	return loginRequest(sub).With(fields{"redirect_uri": redirectURI, "code_challenge": pkceChallenge})
}

func refreshForm(token string) fields {
	return fields{"grant_type": "refresh_token", "client_id": "shop", "refresh_token": token}
}

func exchangeForm(code string) fields {
	return fields{
		"grant_type":    "authorization_code",
		"client_id":     "shop",
		"code":          code,
		"redirect_uri":  redirectURI,
		"code_verifier": pkceVerifier,
	}
}

func basicAuth(id, secret string) []string {
	return []string{
		"Authorization",
		"Basic " + base64.StdEncoding.EncodeToString([]byte(url.QueryEscape(id)+":"+url.QueryEscape(secret))),
	}
}

// provider is the root client of a node that has the sample issuer "acme". Its methods are the steps of OAuth flows.
type provider struct {
	*resttest.Client
	secret string // of the client "web"
}

func newProvider(t *testing.T) *provider {
	t.Helper()
	root := resttest.Start(t).RecordAudit()
	return &provider{Client: root, secret: root.CreateSampleIssuer()}
}

// postForm posts to an endpoint below /issuers/acme/.
func (p *provider) postForm(endpoint string, form fields, headers ...string) *resttest.Response {
	values := url.Values{}
	for name, value := range form {
		values.Set(name, value.(string))
	}
	return p.Anonymous().WithHeaders("Content-Type", resttest.FormContent).WithHeaders(headers...).
		Post("/issuers/acme/"+endpoint, values.Encode())
}

// clientCredentials asks for a token of the client web itself.
func (p *provider) clientCredentials(more fields) *resttest.Response {
	return p.postForm("token", fields{"grant_type": "client_credentials"}.With(more), basicAuth("web", p.secret)...)
}

func (p *provider) refresh(token string) *resttest.Response {
	return p.postForm("token", refreshForm(token))
}

// login returns the access token and the refresh token of a new login.
func (p *provider) login(request fields) (access, refresh string) {
	p.T.Helper()
	resp := p.Post(consentPath, request).WantOK()
	return resp.Value("data.token"), resp.Value("data.refresh_token")
}

func (p *provider) code(sub string) string {
	p.T.Helper()
	return p.Post(consentPath, codeLoginRequest(sub)).WantOK().Value("data.code")
}

func (p *provider) verify(token string) *resttest.Response {
	p.T.Helper()
	return p.Post("jwt/verify/acme", fields{"token": token}).WantOK()
}

func (p *provider) grants(sub string) *resttest.Response {
	p.T.Helper()
	return p.Post("jwt/grants/acme", fields{"sub": sub}).WantOK()
}

func (p *provider) revoke(token string) *resttest.Response {
	return p.postForm("revoke", fields{"client_id": "shop", "token": token})
}

// enableEncryption makes a profile encrypt its tokens with a new RSA key.
func (p *provider) enableEncryption(profile, key string) {
	p.T.Helper()
	p.Post("transit/keys/"+key, fields{"type": "rsa-2048"}).WantOK()
	p.Post("jwt/issuers/acme/profiles/"+profile, resttest.OrdersProfile().With(fields{
		"encrypt": fields{"transit_key": key, "alg": "RSA-OAEP-256", "enc": "A256GCM"},
	})).
		WantOK()
}

func (p *provider) sign(profile string, more fields) string {
	p.T.Helper()
	return p.Post("jwt/sign/acme/"+profile, fields{"sub": "ann"}.With(more)).WantOK().Value("data.token")
}

func (p *provider) authorize(gateway, query string, headers ...string) *resttest.Response {
	return p.As(gateway).WithHeaders(headers...).Get("jwt/authorize/acme" + query)
}

func (p *provider) introspect(caller, token string, headers ...string) *resttest.Response {
	return p.postForm("introspect", fields{"token": token}, append([]string{wire.HeaderToken, caller}, headers...)...)
}

func (p *provider) userInfo(token string) *resttest.Response {
	return p.Anonymous().WithHeaders("Authorization", "Bearer "+token).Get(userInfoPath)
}
