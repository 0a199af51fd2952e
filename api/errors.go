package api

import (
	"errors"
	"net/http"
	"strconv"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// The refusals that need no detail of the request.
var (
	errNoRoute     = errs.New(http.StatusNotFound, wire.UnsupportedPath, "no handler for route: no such endpoint; the paths begin with /v1/, and not all that Vault has is here")
	errBadPath     = errs.New(http.StatusBadRequest, wire.BadPath, `the path is not canonical: encoded slashes, needless escapes, "." and ".." are refused`)
	errName        = errs.New(http.StatusBadRequest, wire.BadPath, "a name in the path is not one: 1 to 128 characters of a-z, A-Z, 0-9, '.', '_' and '-', the first a letter or a digit")
	errMethod      = errs.New(http.StatusMethodNotAllowed, wire.MethodNotAllowed, "the endpoint exists, but not with this method")
	errNamespace   = errs.New(http.StatusBadRequest, wire.NamespaceUnsupported, "there are no namespaces but root")
	errWrapping    = errs.New(http.StatusBadRequest, wire.WrappingUnsupported, "response wrapping is not supported, and a bare secret is not what was asked for")
	errHost        = errs.New(http.StatusForbidden, wire.BadRequest, "a development node answers only to a loopback host name, such as 127.0.0.1 or localhost")
	errTooLarge    = errs.New(http.StatusRequestEntityTooLarge, wire.BodyTooLarge, "the body is too large: 1 MiB without a token, 32 MiB with one")
	errOverloaded  = errs.New(http.StatusServiceUnavailable, wire.Overloaded, "too many large requests at once; try again shortly")
	errNotObject   = errs.New(http.StatusBadRequest, wire.InvalidJSON, "the body is not a JSON object")
	errTooDeep     = errs.New(http.StatusBadRequest, wire.InvalidJSON, "the body is nested too deep")
	errBodyBroken  = errs.New(http.StatusBadRequest, wire.BadRequest, "the body ended early or could not be read")
	errLimit       = errs.New(http.StatusBadRequest, wire.BadRequest, "limit is not a number")
	errTwoKeys     = errs.New(http.StatusBadRequest, wire.BadRequest, "a request has one Idempotency-Key")
	errBesideBatch = errs.New(http.StatusBadRequest, wire.BadRequest, "with batch_input each token is one of its items: what is asked for belongs there")
	errInternalMsg = "internal error"
)

// answerTo gives the status, code and sentences for an error. An error that is in
// no table says nothing of itself; the log has it.
func answerTo(err error) (status int, code wire.Code, texts []string) {
	var known *errs.Error
	if !errors.As(err, &known) {
		return http.StatusInternalServerError, wire.Internal, []string{errInternalMsg}
	}
	status, code = known.Status(), wire.Code(known.Code())
	switch {
	case code == wire.NotFound && errors.Is(err, errs.NotFound) && err.Error() == errs.NotFound.Error():
		return status, code, []string{} // what Vault's clients take for "nothing there"
	case code == wire.TokenNotFound && err.Error() == errs.TokenNotFound.Error():
		return http.StatusForbidden, code, []string{err.Error()} // as Vault answers auth/token/lookup alone
	case code == wire.InvalidToken:
		return status, code, []string{"permission denied", "invalid token"}
	}
	return status, code, []string{err.Error()}
}

// retryAfter is the Retry-After of an answer, in seconds; "" for none.
func retryAfter(status int, code wire.Code, err error) string {
	limited := (*errs.Limited)(nil)
	switch {
	case errors.As(err, &limited):
		return strconv.FormatInt(limited.Seconds(), 10)
	case code == wire.Sealed || code == wire.NotInitialized:
		return "5" // a person has to do something
	case status == http.StatusServiceUnavailable:
		return "1"
	}
	return ""
}
