package rest

import (
	"bytes"
	"mime"
	"net/http"
	"net/url"
	"strings"
	"unicode/utf8"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

const (
	FormBody      = 256 << 10 // maximum size of a form in bytes; enough for a fully escaped 64 KiB token
	maxFormFields = 64
)

var (
	errFormType      = errs.New(http.StatusUnsupportedMediaType, wire.BadRequest, "the body must be a form: Content-Type: application/x-www-form-urlencoded")
	ErrFormSyntax    = errs.New(http.StatusBadRequest, wire.BadRequest, "the body is not a form: name=value pairs in UTF-8 with & between them, escaped as %XX")
	errFormIsJSON    = errs.New(http.StatusBadRequest, wire.BadRequest, "the body is JSON, but this endpoint takes a form: send name=value pairs with & between them")
	ErrFormDuplicate = errs.New(http.StatusBadRequest, wire.BadRequest, "a parameter is given more than once")
	errFormTooLong   = errs.Errorf(errs.BadRequest, "the form has too many parameters: the limit is %d", maxFormFields)
	errBasic         = errs.New(http.StatusUnauthorized, wire.InvalidCredentials, "the Authorization header is not "+
		"HTTP Basic with a role ID and a secret ID, each form-encoded")
)

func HasFormType(r *http.Request) bool {
	typ, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return err == nil && typ == "application/x-www-form-urlencoded"
}

// ReadForm reads the body and parses it as a form. If that fails, the handler should pass the error
// to the kms operation, which authorizes the request first. That way, an unauthorized client gets a
// permission error, not a parse error.
func (rq *Request) ReadForm() (map[string]string, error) {
	if rq.OAuth != nil && rq.OAuth.Form != nil {
		return rq.OAuth.Form, nil
	}
	if !HasFormType(rq.HTTP) {
		return nil, errFormType
	}
	b, err := rq.body(rq.Server.bodies)
	if err != nil {
		return nil, err
	}
	defer rq.releaseBody(b)
	if err := rq.idempotent(b.buf); err != nil {
		return nil, err
	}
	return parseFormBody(b.buf)
}

// ParseForm parses a form, rejecting duplicate names, malformed escapes and invalid UTF-8. A
// parameter with an empty value counts as absent (RFC 6749, section 3.1).
func ParseForm(body string) (map[string]string, error) {
	return parseForm(body, func(string) bool { return false })
}

// parseForm is ParseForm, except that it skips the repetitions of a name for which mayRepeat is true.
func parseForm(body string, mayRepeat func(name string) bool) (map[string]string, error) {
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
			return nil, ErrFormSyntax
		case seen[name] && mayRepeat(name):
			continue
		case seen[name]:
			return nil, ErrFormDuplicate
		case len(seen) == maxFormFields:
			return nil, errFormTooLong
		}
		if seen[name] = true; value != "" {
			form[name] = value
		}
	}
	return form, nil
}

// parseFormBody parses the form of an OAuth endpoint, in which unknown parameters may repeat. It skips a byte order
// mark. It rejects JSON, which curl -d sends as a form, and which would parse as one unknown parameter.
func parseFormBody(body []byte) (map[string]string, error) {
	text := strings.TrimPrefix(string(body), byteOrderMark)
	if strings.HasPrefix(strings.TrimLeft(text, " \t\r\n'"), "{") { // cmd.exe passes single quotes on
		return nil, errFormIsJSON
	}
	return parseForm(text, func(name string) bool { return oauthParameter(name) == "" })
}

// isForm reports whether a body is form-encoded. Besides having the form content type, the body
// must start with a field name. The content type alone proves little, because curl sends it by
// default.
func isForm(r *http.Request, body []byte) bool {
	body = bytes.TrimSpace(body)
	if len(body) == 0 || body[0] == '{' { // the body is empty or JSON, as most are
		return false
	}
	name, _, pair := bytes.Cut(body, []byte("="))
	return HasFormType(r) && pair && mountpath.ValidName(string(name))
}

// formToJSON converts a form to a JSON object for Vault-compatible paths. Values become strings, and
// a repeated name becomes a list of strings.
func formToJSON(body []byte) ([]byte, error) {
	form, err := url.ParseQuery(string(bytes.TrimSpace(body)))
	if err != nil {
		return nil, ErrFormSyntax
	}
	object := make(map[string]any, len(form))
	for name, values := range form {
		if object[name] = values; len(values) == 1 {
			object[name] = values[0]
		}
	}
	out, err := json.Marshal(object)
	if err != nil { // Marshal fails only if the form contains invalid UTF-8
		return nil, ErrFormSyntax
	}
	return out, nil
}
