package api

import (
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/jwt"
)

// The OAuth endpoints (RFC 7662 and RFC 7009) take a form and respond without Vault's envelope.
// Their errors follow RFC 6749, section 5.2.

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
	rq.warnInHeaders()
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

// warnInHeaders sends the warnings of a response whose body has no place for them.
func (rq *request) warnInHeaders() {
	for _, warning := range rq.warnings().Warned() {
		rq.w.Header().Add(wire.HeaderWarning, warning)
	}
}

// revocationJWT implements token revocation (RFC 7009).
func revocationJWT(rq *request) error {
	params, err := rq.readForm()
	form := jwt.Form{Err: err}
	if err == nil {
		form.Token, form.Err = jwtToRevoke(params["token"])
	}
	ctx, cancel := rq.context()
	defer cancel()
	if err := rq.s.kms.JWT.RevokeByClient(ctx, rq.call, rq.vars["issuer"], form); err != nil {
		return err
	}
	rq.warnInHeaders()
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
