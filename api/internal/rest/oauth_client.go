package rest

import (
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/oauth"
)

// UseUserInfo stands for the one endpoint whose caller is no client.
const UseUserInfo approle.ClientUse = -1

// issuerEndpoint describes an issuer's OAuth endpoint. Policies, rate limits and the audit log know it
// by policyPath, so that one rule covers an operation below /v1/ and here. ok is false for other paths.
func issuerEndpoint(path string) (policyPath string, use approle.ClientUse, ok bool) {
	rest, ok := strings.CutPrefix(path, "/issuers/")
	if !ok {
		return "", 0, false
	}
	switch issuer, endpoint, _ := strings.Cut(rest, "/"); endpoint {
	case "token":
		return "jwt/token/" + issuer, approle.UseToken, true
	case "revoke":
		return "jwt/revocation/" + issuer, approle.UseRevoke, true
	case "introspect":
		return "jwt/introspect/" + issuer, approle.UseIntrospect, true
	case "userinfo":
		return "jwt/userinfo/" + issuer, UseUserInfo, true
	}
	return "", 0, false
}

// enterIssuerEndpoint prepares a request to an issuer's OAuth endpoint, even one that is refused before
// it is routed. Pages of any origin may get, use and revoke tokens, because no cookie is involved.
func (rq *Request) enterIssuerEndpoint(path string) {
	policyPath, use, ok := issuerEndpoint(path)
	if !ok {
		return
	}
	rq.Origin.Path, rq.OAuth = policyPath, &OAuthRequest{Use: use}
	if use != approle.UseIntrospect {
		rq.W.Header()["Access-Control-Allow-Origin"] = anyOrigin
		rq.W.Header()["Access-Control-Expose-Headers"] = exposedHeaders
	}
}

var (
	anyOrigin      = []string{"*"}
	exposedHeaders = []string{"DPoP-Nonce, WWW-Authenticate"} // RFC 9449, section 7.1
)

// OAuthRequest is the state of a request to an issuer's OAuth endpoint.
type OAuthRequest struct {
	Use    approle.ClientUse
	bearer bool                // the caller sent a token instead of a client's credentials
	Form   map[string]string   // nil until the body is read
	Token  *oauth.TokenRequest // the form's parameters, kept for a further attempt

	Resources map[string][]string // resource or audience → its values, which are not in form; see cutResources
}

var (
	errTwoAuthentications = errs.New(http.StatusBadRequest, wire.BadRequest, "the client is authenticated twice: send either the Authorization header or client_secret")
	errTwoClients         = errs.New(http.StatusBadRequest, wire.BadRequest, "client_id differs from the client ID in the Authorization header")
)

// authenticateOAuth authenticates a caller by the credentials in HTTP Basic or in the form (RFC 6749,
// section 2.3.1), or by its client_id alone. Introspection and revocation also take a token.
func (rq *Request) authenticateOAuth() error {
	scheme, credentials, _ := strings.Cut(rq.HTTP.Header.Get("Authorization"), " ")
	bearer := rq.HTTP.Header.Get(wire.HeaderToken) != "" || strings.EqualFold(scheme, "Bearer")
	if bearer && rq.OAuth.Use != approle.UseToken {
		rq.OAuth.bearer = true
		return rq.authenticateClient()
	}
	if err := checkOAuthQuery(rq.HTTP.URL.RawQuery); err != nil {
		return err
	}
	form, err := rq.ReadOAuthForm()
	if err != nil {
		return err
	}
	id, secret := form["client_id"], form["client_secret"]
	if strings.EqualFold(scheme, "Basic") {
		if secret != "" {
			return errTwoAuthentications
		}
		named := id
		if id, secret, err = basicCredentials(credentials); err != nil {
			return err
		}
		if named != "" && named != id {
			return errTwoClients
		}
	}
	return rq.Server.KMS.AppRole.IdentifyClient(rq.Call, rq.Vars["issuer"], id, PastedCredential(secret), rq.OAuth.Use)
}

// authenticateClient authenticates the caller of an OAuth route, either by token or by application
// credentials in HTTP Basic (RFC 6749, section 2.3.1).
func (rq *Request) authenticateClient() error {
	scheme, credentials, _ := strings.Cut(rq.HTTP.Header.Get("Authorization"), " ")
	if rq.HTTP.Header.Get(wire.HeaderToken) != "" || !strings.EqualFold(scheme, "Basic") {
		return rq.authenticateToken()
	}
	id, secret, err := basicCredentials(credentials)
	if err != nil {
		return err
	}
	return rq.Server.KMS.AppRole.IdentifyApplication(rq.Call, id, PastedCredential(secret))
}

// basicCredentials decodes HTTP Basic credentials whose id and secret are each form-encoded.
func basicCredentials(text string) (id, secret string, err error) {
	plain, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err != nil {
		return "", "", errBasic
	}
	id, secret, colon := strings.Cut(string(plain), ":")
	if !colon {
		return "", "", errBasic
	}
	if id, err = url.QueryUnescape(id); err == nil {
		secret, err = url.QueryUnescape(secret)
	}
	if err != nil || id == "" {
		return "", "", errBasic
	}
	return id, secret, nil
}

// ReadOAuthForm reads the form before the caller is authenticated, once per request.
func (rq *Request) ReadOAuthForm() (map[string]string, error) {
	if rq.OAuth.Form != nil {
		return rq.OAuth.Form, nil
	}
	if !HasFormType(rq.HTTP) {
		return nil, errFormType
	}
	b, err := rq.body(rq.Server.publicBodies)
	if err != nil {
		return nil, err
	}
	defer rq.releaseBody(b)
	text := string(b.buf)
	if rq.OAuth.Use == approle.UseToken {
		if text, rq.OAuth.Resources, err = cutResources(text); err != nil {
			return nil, err
		}
	}
	rq.OAuth.Form, err = parseFormBody([]byte(text))
	return rq.OAuth.Form, nameRepeated(err, text)
}

// maxResources is the most audiences that a token can have.
const maxResources = 64

// cutResources takes resource and audience out of the form of a token request, because they alone may be
// repeated (RFC 8707, section 2; RFC 8693, section 2.1). It returns the distinct values of each by name.
func cutResources(body string) (rest string, values map[string][]string, err error) {
	var others strings.Builder
	values = map[string][]string{}
	for pair := range strings.SplitSeq(strings.TrimPrefix(body, byteOrderMark), "&") {
		name, _, _ := strings.Cut(pair, "=")
		if name != "resource" && name != "audience" {
			others.WriteString(pair)
			others.WriteByte('&')
			continue
		}
		one, err := ParseForm(pair)
		switch value := one[name]; {
		case err != nil:
			return "", nil, err
		case value == "" || slices.Contains(values[name], value):
		case len(values[name]) == maxResources:
			return "", nil, errs.Errorf(errs.InvalidTarget, "resource is given too often: a token has at most %d audiences", maxResources)
		default:
			values[name] = append(values[name], value)
		}
	}
	return others.String(), values, nil
}

// nameRepeated adds the parameter's name to the refusal of a form that repeats one.
func nameRepeated(err error, body string) error {
	if !errors.Is(err, ErrFormDuplicate) {
		return err
	}
	seen := map[string]bool{}
	for pair := range strings.SplitSeq(body, "&") {
		name, _, _ := strings.Cut(pair, "=")
		switch {
		case seen[name] && name == "scope":
			return errs.Rephrase(ErrFormDuplicate, "the parameter 'scope' is given more than once: send it once, with spaces between the scopes")
		case seen[name] && oauthParameter(name) != "" && safeToEcho(name):
			return errs.Errorf(ErrFormDuplicate, "the parameter '%s' is given more than once", name)
		case len(seen) > maxFormFields:
			return err
		}
		seen[name] = true
	}
	return err
}
