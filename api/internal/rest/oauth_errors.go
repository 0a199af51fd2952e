package rest

import (
	"encoding/base64"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/approle"
)

// OAuthError is the error body of the OAuth endpoints (RFC 6749, section 5.2), with Signet's usual fields added.
type OAuthError struct {
	Error       string    `json:"error"`                      // The OAuth error code, such as `invalid_grant`.
	Description string    `json:"error_description,omitzero"` // A message for people.
	Errors      []string  `json:"errors"`                     // Messages for people, as in other errors.
	Code        wire.Code `json:"code"`                       // Signet's own error code.
	RequestID   string    `json:"request_id"`                 // The ID of the request in the audit log.
}

// tokenErrors are the codes that are OAuth errors themselves.
var tokenErrors = []wire.Code{wire.InvalidGrant, wire.InvalidScope, wire.InvalidTarget, wire.UnauthorizedClient, wire.UnsupportedGrantType, wire.InvalidDPoPProof, wire.UseDPoPNonce}

// requestErrors are the other codes for which a request to the token endpoint is to blame.
var requestErrors = []wire.Code{wire.BadRequest, wire.BadPath, wire.NamespaceUnsupported, wire.WrappingUnsupported}

// DescriptionRune replaces the characters that an error_description must not have (RFC 6749, section 5.2).
func DescriptionRune(r rune) rune {
	switch {
	case r == '"':
		return '\''
	case r < ' ' || r > '~' || r == '\\':
		return '?'
	}
	return r
}

// failOAuth writes an OAuth error response. It does not reveal why authentication failed.
func (rq *Request) failOAuth(status int, code wire.Code, texts []string) {
	out := OAuthError{Error: "invalid_request", Description: strings.Map(DescriptionRune, strings.Join(texts, "; ")), Errors: texts, Code: code, RequestID: rq.Origin.RequestID}
	tokenEndpoint := rq.OAuth != nil && rq.OAuth.Use == approle.UseToken
	switch {
	case rq.OAuth != nil && !rq.OAuth.bearer && (code == wire.InvalidToken || code == wire.InvalidCredentials || code == wire.ApplicationBlocked):
		status, out.Error, out.Code = http.StatusUnauthorized, "invalid_client", wire.InvalidCredentials
		out.Errors = []string{"the client is unknown or blocked, or its secret is wrong"}
		out.Description = out.Errors[0] + rq.clientHint()
		if rq.HTTP.Header.Get("Authorization") != "" || rq.OAuth.Form["client_id"] == "" { // a page would make the browser ask for a password
			rq.W.Header()["Www-Authenticate"] = []string{`Basic realm="signet", charset="UTF-8"`}
		}
	case code == wire.MethodNotAllowed && (rq.OAuth == nil || rq.OAuth.Use != UseUserInfo):
		out.Description += ": send a form with POST"
	case slices.Contains(tokenErrors, code):
		out.Error = string(code)
	case tokenEndpoint && code == wire.PermissionDenied:
		status, out.Error = http.StatusBadRequest, string(wire.UnauthorizedClient)
	case tokenEndpoint && status == http.StatusBadRequest && !slices.Contains(requestErrors, code):
		// The issuer cannot sign now, as when its key is suspended. After a 400, clients discard their tokens.
		status, out.Error = http.StatusServiceUnavailable, "temporarily_unavailable"
		rq.W.Header().Set(wire.HeaderRetryAfter, retryAfter(status, code, nil))
	case code == wire.InvalidToken || code == wire.InvalidCredentials:
		status, out.Error, out.Description = http.StatusUnauthorized, "invalid_client", ""
		out.Errors = []string{"the caller is not authenticated: send a token, or HTTP Basic with a role ID and a secret ID"}
		rq.W.Header()["Www-Authenticate"] = []string{`Basic realm="signet", charset="UTF-8"`, `Bearer realm="signet"`}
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
		rq.Server.Log.Error("response does not encode as JSON", "request_id", rq.Origin.RequestID, "error", errors.Unwrap(err))
	}
	rq.Send(status, body)
}

// clientHint returns the end of the description of invalid_client, which names a slip in the credentials,
// or "". It looks only at the request, so it tells nothing about which clients exist.
func (rq *Request) clientHint() string {
	id, secret := rq.OAuth.Form["client_id"], rq.OAuth.Form["client_secret"]
	unescaped := strings.Contains(secret, " ") // a + that was not escaped
	scheme, credentials, _ := strings.Cut(rq.HTTP.Header.Get("Authorization"), " ")
	if strings.EqualFold(scheme, "Basic") {
		var err error
		plain, _ := base64.StdEncoding.DecodeString(strings.TrimSpace(credentials))
		if id, secret, err = basicCredentials(credentials); err != nil {
			return "; the Authorization header is not HTTP Basic: it must have the base64 of client_id:client_secret, each URL-encoded first (RFC 6749, section 2.3.1)"
		}
		unescaped = strings.ContainsAny(string(plain), "+%")
	}
	switch {
	case id == "" && (scheme != "" || rq.HTTP.Header.Get(wire.HeaderToken) != ""):
		return "; a token does not authenticate a client here: send HTTP Basic, or client_id and client_secret in the form"
	case id == "":
		return "; the request doesn't identify a client: send HTTP Basic, or client_id and, unless the client is " +
			"public, client_secret in the form"
	case strings.HasPrefix(id, "sgs."):
		return "; client_id contains a secret ID: send the client's name as client_id, and the secret ID as client_secret"
	case strings.HasPrefix(secret, "sgt."), strings.HasPrefix(secret, "sgb."):
		return "; client_secret contains a Signet token: send a secret ID of the client's role"
	case strings.HasPrefix(secret, "sgw."):
		return "; client_secret contains a wrapping token: unwrap it, and send the secret ID"
	case strings.ContainsFunc(id, func(r rune) bool { return r <= ' ' || r > '~' || r == '"' || r == '\'' }):
		return "; client_id contains white space, quotes, or a non-ASCII character, which aren't allowed in a client's name"
	case secret == "":
		return "; the request has no secret: a confidential client must send one with HTTP Basic or as client_secret"
	case unescaped:
		return "; a + or % in a secret must be URL-encoded as %2B or %25, also in HTTP Basic (RFC 6749, section 2.3.1)"
	}
	return ""
}
