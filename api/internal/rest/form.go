package rest

import (
	"bytes"
	"mime"
	"net/http"
	"net/url"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// FormBody is the size limit of a form in bytes, which is enough for a fully escaped 64 KiB token.
const FormBody = 256 << 10

// ErrFormSyntax is the error for a form that can't be parsed.
var ErrFormSyntax = errs.New(http.StatusBadRequest, wire.BadRequest,
	"the body is not a form: name=value pairs in UTF-8 with & between them, escaped as %XX")

// HasFormType reports whether the request's Content-Type is that of a form.
func HasFormType(r *http.Request) bool {
	typ, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return err == nil && typ == "application/x-www-form-urlencoded"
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
