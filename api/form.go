package api

import (
	"bytes"
	"encoding/base64"
	"errors"
	"mime"
	"net/http"
	"net/url"
	"strings"
	"unicode/utf8"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/jwt"
)

// The endpoints that OAuth clients know (RFC 7662, RFC 7009): a form in, a bare
// object or nothing out, and errors as RFC 6749, section 5.2, has them.

const (
	formBody   = 256 << 10 // bytes; a token of 64 KiB, each byte of it escaped, and room
	formFields = 64
)

var (
	errFormType   = errs.New(http.StatusUnsupportedMediaType, wire.BadRequest, "the body is a form: Content-Type: application/x-www-form-urlencoded")
	errFormSyntax = errs.New(http.StatusBadRequest, wire.BadRequest, "the body is not a form: name=value pairs in UTF-8 with & between them, escaped as %XX")
	errFormTwice  = errs.New(http.StatusBadRequest, wire.BadRequest, "a parameter is there more than once")
	errFormLong   = errs.New(http.StatusBadRequest, wire.BadRequest, "the form has too many parameters")
	errBasic      = errs.New(http.StatusUnauthorized, wire.InvalidCredentials, "the Authorization header is not HTTP Basic with a role id and a secret id, each form-encoded")
)

// parseForm reads a form strictly: each name once, whole escapes, UTF-8. A parameter
// without a value is one that is not there (RFC 6749, section 3.1).
func parseForm(body string) (map[string]string, error) {
	form, seen := map[string]string{}, map[string]bool{}
	for pair := range strings.SplitSeq(body, "&") {
		if pair == "" {
			continue
		}
		name, value, _ := strings.Cut(pair, "=")
		name, err := url.QueryUnescape(name)
		if err == nil {
			value, err = url.QueryUnescape(value)
		}
		switch {
		case err != nil || name == "" || !utf8.ValidString(name) || !utf8.ValidString(value):
			return nil, errFormSyntax
		case seen[name]:
			return nil, errFormTwice
		case len(seen) == formFields:
			return nil, errFormLong
		}
		if seen[name] = true; value != "" {
			form[name] = value
		}
	}
	return form, nil
}

// isForm reports whether a body is a form. curl calls every body one; those in JSON begin with
// a bracket or a quote, and a form with the name of a field.
func isForm(contentType string, body []byte) bool {
	body = bytes.TrimSpace(body)
	if len(body) == 0 || body[0] == '{' { // as almost always
		return false
	}
	if typ, _, err := mime.ParseMediaType(contentType); err != nil || typ != "application/x-www-form-urlencoded" {
		return false
	}
	name, _, pair := bytes.Cut(body, []byte("="))
	return pair && validName(string(name))
}

// formJSON returns the object that a form means on Vault's paths: each value is text, and a
// name that is there more than once has a list of them.
func formJSON(body []byte) ([]byte, error) {
	form, err := url.ParseQuery(string(bytes.TrimSpace(body)))
	if err != nil {
		return nil, errFormSyntax
	}
	object := make(map[string]any, len(form))
	for name, values := range form {
		if object[name] = values; len(values) == 1 {
			object[name] = values[0]
		}
	}
	out, err := json.Marshal(object)
	if err != nil { // what is no UTF-8
		return nil, errFormSyntax
	}
	return out, nil
}

// readForm reads the body. What is wrong with it is told by the verb, when policy has
// been asked.
func (rq *request) readForm() (map[string]string, error) {
	typ, _, err := mime.ParseMediaType(rq.r.Header.Get("Content-Type"))
	if err != nil || typ != "application/x-www-form-urlencoded" {
		return nil, errFormType
	}
	b, err := rq.body(rq.s.bodies)
	if err != nil {
		return nil, err
	}
	defer rq.letGo(b)
	if err := rq.idempotent(b.buf); err != nil {
		return nil, err
	}
	return parseForm(string(b.buf))
}

func (rq *request) jwtForm() jwt.Form {
	form, err := rq.readForm()
	return jwt.Form{Token: form["token"], Audience: form["audience"], Err: err}
}

// introspectJWT answers RFC 7662.
func introspectJWT(rq *request) error {
	form := rq.jwtForm()
	answer, err := rq.s.kms.JWT.Introspect(rq.call, rq.vars["issuer"], form)
	if err != nil {
		return err
	}
	rq.w.Header()["Pragma"] = []string{"no-cache"}
	rq.send(http.StatusOK, answer)
	return nil
}

// revocationJWT answers RFC 7009.
func revocationJWT(rq *request) error {
	form := rq.jwtForm()
	form.Token = jwtToRevoke(form.Token)
	ctx, cancel := rq.context()
	defer cancel()
	if err := rq.s.kms.JWT.RevokeByClient(ctx, rq.call, rq.vars["issuer"], form); err != nil {
		return err
	}
	delete(rq.w.Header(), "Content-Type")
	rq.head(http.StatusOK)
	return nil
}

// authenticateClient finds the caller of a route for OAuth clients: by a token like
// any other, or by the credentials of an application as HTTP Basic has them (RFC
// 6749, section 2.3.1).
func (rq *request) authenticateClient() error {
	scheme, credentials, _ := strings.Cut(rq.r.Header.Get("Authorization"), " ")
	if rq.r.Header.Get(wire.HeaderToken) != "" || !strings.EqualFold(scheme, "Basic") {
		if strings.EqualFold(scheme, "Bearer") {
			rq.r.Header.Set("Authorization", "Bearer "+credentials) // the scheme in any case
		}
		return rq.authenticateToken()
	}
	id, secret, err := basicCredentials(credentials)
	if err != nil {
		return err
	}
	return rq.s.kms.Auth.IdentifyApplication(rq.call, id, secret)
}

// basicCredentials reads the credentials of HTTP Basic. Both halves are form-encoded.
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

// oauthError is an error as OAuth clients read it.
type oauthError struct {
	Error       string    `json:"error"`
	Description string    `json:"error_description,omitzero"`
	Errors      []string  `json:"errors"` // these two are ours, as in every answer
	Code        wire.Code `json:"code"`
	RequestID   string    `json:"request_id"`
}

// failClient writes an error answer of a route for OAuth clients. Whoever is not
// authenticated learns nothing but that.
func (rq *request) failClient(status int, code wire.Code, texts []string) {
	out := oauthError{Error: "invalid_request", Description: strings.Join(texts, "; "), Errors: texts, Code: code, RequestID: rq.origin.RequestID}
	switch {
	case code == wire.InvalidToken || code == wire.InvalidCredentials:
		status, out.Error, out.Description = http.StatusUnauthorized, "invalid_client", ""
		out.Errors = []string{"the caller is not authenticated: send a token, or HTTP Basic with a role id and a secret id"}
		rq.w.Header()["Www-Authenticate"] = []string{`Basic realm="signet", charset="UTF-8"`, `Bearer realm="signet"`}
	case code == wire.WrongClient:
		out.Error = "unauthorized_client"
	case code == wire.Unsupported:
		out.Error = "unsupported_token_type" // RFC 7009, section 2.2.1
	case status == http.StatusForbidden:
		out.Error = "access_denied"
	case status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable || status == http.StatusConflict:
		out.Error = "temporarily_unavailable"
	case status >= http.StatusInternalServerError:
		out.Error = "server_error"
	}
	body, err := json.Marshal(&out)
	if err != nil { // texts in UTF-8 alone are in it
		rq.s.log.Error("an answer does not encode", "request_id", rq.origin.RequestID, "error", errors.Unwrap(err))
	}
	rq.send(status, body)
}
