package api

import (
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/jwt"
)

// The OAuth endpoints (RFC 7662 and RFC 7009) take a form and respond without Vault's envelope.
// Their errors follow RFC 6749, section 5.2.

const mediaForm = "application/x-www-form-urlencoded"

// These types describe the forms in the OpenAPI document. The handlers parse a form into a map.
type (
	// clientForm has the credentials of an OAuth client that doesn't use HTTP Basic.
	clientForm struct {
		ClientID     string `json:"client_id"`     // The client's name, at an endpoint below /issuers/.
		ClientSecret string `json:"client_secret"` // A secret ID of the client's role. A public client has none.
	}
	// tokenForm is a request to the token endpoint (RFC 6749).
	tokenForm struct {
		clientForm
		// The kind of request.
		GrantType    string   `json:"grant_type" api:"required" enum:"authorization_code refresh_token client_credentials"`
		Code         string   `json:"code"`          // The authorization code, for authorization_code.
		RedirectURI  string   `json:"redirect_uri"`  // The redirect URI that the code was issued for.
		CodeVerifier string   `json:"code_verifier"` // The PKCE verifier of the code (RFC 7636).
		RefreshToken string   `json:"refresh_token"` // The refresh token, for refresh_token.
		Scope        string   `json:"scope"`         // The scopes of the access token, separated by spaces.
		Resource     []string `json:"resource"`      // An audience of the access token (RFC 8707). It can be repeated.
		Audience     []string `json:"audience"`      // Another name for resource.
	}
	// introspectionForm asks whether a token is active (RFC 7662).
	introspectionForm struct {
		clientForm
		Token    string `json:"token" api:"required"` // The token to check.
		Audience string `json:"audience"`             // An audience that the token must have.
	}
	// revocationForm revokes a token (RFC 7009).
	revocationForm struct {
		clientForm
		Token string `json:"token" api:"required"` // The access token or refresh token to revoke.
	}
	// userInfoForm presents an access token in the body of a POST (RFC 6750, section 2.2).
	userInfoForm struct {
		AccessToken string `json:"access_token"` // The access token, if it is not in the Authorization header.
	}
)

// handleForm returns the handler of an OAuth endpoint whose parameters Form describes.
func handleForm[Form any](serve func(*request) error, responses ...Response) handler {
	return direct(serve, responses...).withBody(mediaForm, reflect.TypeFor[Form]())
}

func introspection() handler {
	return handleForm[introspectionForm](introspectJWT, responseOf[bare[wire.Introspection]](), rawResponse(mediaJWT))
}

func revocation() handler { return handleForm[revocationForm](revocationJWT, rawResponse("")) }

// introspectJWT implements token introspection (RFC 7662).
func introspectJWT(rq *request) error {
	params, err := rq.readForm()
	form := jwt.Form{Token: withoutBearer(params["token"]), Audience: params["audience"], Unwrap: acceptsOnlyJWT(rq.r.Header), Err: err}
	if rq.oauth != nil && err == nil { // below /v1/, callers may rely on other parameters being ignored
		form.Audience, form.Err = demandedAudience(params)
	}
	response, err := rq.s.kms.JWT.Introspect(rq.call, rq.vars["issuer"], form)
	if err != nil {
		return err
	}
	rq.warnInHeader(rq.warnings().Warned())
	rq.w.Header()["Pragma"] = noCache
	if form.Unwrap {
		rq.sendJWT(response)
		return nil
	}
	rq.send(http.StatusOK, response)
	return nil
}

// withoutBearer removes the scheme from the value of an Authorization header that was sent as a token.
// An introspection has no other way to tell its caller than to call a valid token inactive.
func withoutBearer(token string) string {
	if scheme, rest, ok := strings.Cut(token, " "); ok && strings.EqualFold(scheme, "Bearer") {
		return rest
	}
	return token
}

// revocationJWT implements token revocation (RFC 7009).
func revocationJWT(rq *request) error {
	params, err := rq.readForm()
	form := jwt.Form{Err: err}
	if err == nil {
		form.Token, form.Err = jwtToRevoke(params["token"])
	}
	if err := rq.s.kms.JWT.RevokeByClient(rq.context(), rq.call, rq.vars["issuer"], form); err != nil {
		return err
	}
	rq.warnInHeader(rq.warnings().Warned())
	delete(rq.w.Header(), "Content-Type")
	rq.writeHeader(http.StatusOK)
	return nil
}

// authenticateClient authenticates the caller of an OAuth route, either by token or by application
// credentials in HTTP Basic (RFC 6749, section 2.3.1).
func (rq *request) authenticateClient() error {
	scheme, credentials, _ := strings.Cut(rq.r.Header.Get("Authorization"), " ")
	if rq.r.Header.Get(wire.HeaderToken) != "" || !strings.EqualFold(scheme, "Basic") {
		return rq.authenticateToken()
	}
	id, secret, err := basicCredentials(credentials)
	if err != nil {
		return err
	}
	return rq.s.kms.AppRole.IdentifyApplication(rq.call, id, pastedCredential(secret))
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

// oauthError is the error body of the OAuth routes.
type oauthError struct {
	Error       string    `json:"error"`
	Description string    `json:"error_description,omitzero"`
	Errors      []string  `json:"errors"` // this field and the next two are Signet's usual error fields
	Code        wire.Code `json:"code"`
	RequestID   string    `json:"request_id"`
}

// tokenErrors are the codes that are OAuth errors themselves.
var tokenErrors = []wire.Code{wire.InvalidGrant, wire.InvalidScope, wire.InvalidTarget, wire.UnauthorizedClient, wire.UnsupportedGrantType, wire.InvalidDPoPProof, wire.UseDPoPNonce}

// requestErrors are the other codes for which a request to the token endpoint is to blame.
var requestErrors = []wire.Code{wire.BadRequest, wire.BadPath, wire.NamespaceUnsupported, wire.WrappingUnsupported}

// descriptionRune replaces the characters that an error_description must not have (RFC 6749, section 5.2).
func descriptionRune(r rune) rune {
	switch {
	case r == '"':
		return '\''
	case r < ' ' || r > '~' || r == '\\':
		return '?'
	}
	return r
}

// failOAuth writes an OAuth error response. It does not reveal why authentication failed.
func (rq *request) failOAuth(status int, code wire.Code, texts []string) {
	out := oauthError{Error: "invalid_request", Description: strings.Map(descriptionRune, strings.Join(texts, "; ")), Errors: texts, Code: code, RequestID: rq.origin.RequestID}
	tokenEndpoint := rq.oauth != nil && rq.oauth.use == approle.UseToken
	switch {
	case rq.oauth != nil && !rq.oauth.bearer && (code == wire.InvalidToken || code == wire.InvalidCredentials || code == wire.ApplicationBlocked):
		status, out.Error, out.Code = http.StatusUnauthorized, "invalid_client", wire.InvalidCredentials
		out.Errors = []string{"the client is unknown or blocked, or its secret is wrong"}
		out.Description = out.Errors[0] + rq.clientHint()
		if rq.r.Header.Get("Authorization") != "" || rq.oauth.form["client_id"] == "" { // a page would make the browser ask for a password
			rq.w.Header()["Www-Authenticate"] = []string{`Basic realm="signet", charset="UTF-8"`}
		}
	case code == wire.MethodNotAllowed && (rq.oauth == nil || rq.oauth.use != useUserInfo):
		out.Description += ": send a form with POST"
	case slices.Contains(tokenErrors, code):
		out.Error = string(code)
	case tokenEndpoint && code == wire.PermissionDenied:
		status, out.Error = http.StatusBadRequest, string(wire.UnauthorizedClient)
	case tokenEndpoint && status == http.StatusBadRequest && !slices.Contains(requestErrors, code):
		// The issuer cannot sign now, as when its key is suspended. After a 400, clients discard their tokens.
		status, out.Error = http.StatusServiceUnavailable, "temporarily_unavailable"
		rq.w.Header().Set(wire.HeaderRetryAfter, retryAfter(status, code, nil))
	case code == wire.InvalidToken || code == wire.InvalidCredentials:
		status, out.Error, out.Description = http.StatusUnauthorized, "invalid_client", ""
		out.Errors = []string{"the caller is not authenticated: send a token, or HTTP Basic with a role id and a secret id"}
		rq.w.Header()["Www-Authenticate"] = []string{`Basic realm="signet", charset="UTF-8"`, `Bearer realm="signet"`}
	case code == wire.WrongClient:
		out.Error = "unauthorized_client"
	case code == wire.Unsupported:
		out.Error = "unsupported_token_type" // the error that RFC 7009, section 2.2.1, defines for a token type that cannot be revoked
	case status == http.StatusForbidden:
		out.Error = "access_denied"
	case status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable || status == http.StatusConflict:
		out.Error = "temporarily_unavailable"
	case status >= http.StatusInternalServerError:
		out.Error = "server_error"
	}
	body, err := json.Marshal(&out)
	if err != nil { // not expected: out contains only UTF-8 strings
		rq.s.log.Error("response does not encode as JSON", "request_id", rq.origin.RequestID, "error", errors.Unwrap(err))
	}
	rq.send(status, body)
}
