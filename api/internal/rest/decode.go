package rest

import (
	"errors"
	"net/http"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

var errBodyIsForm = errs.New(http.StatusBadRequest, wire.InvalidJSON, `the body is a form, not a JSON object: this endpoint takes only JSON, such as {"name": "value"}`)

// decode reads the request body, if the route takes one, and decodes it into the given value.
func (rq *Request) decode(in any, rewrite func([]byte) ([]byte, error)) error {
	if _, none := in.(*Nothing); none || rq.HTTP.Body == nil || rq.HTTP.Body == http.NoBody {
		rq.warnOfBody()
		return rq.idempotent(nil)
	}
	from := rq.Server.bodies
	if rq.anonymous() {
		from = rq.Server.publicBodies
	}
	b, err := rq.body(from)
	if err != nil {
		return err
	}
	defer rq.releaseBody(b)
	if err := rq.retainMemory(b); err != nil {
		return err
	}
	if err := rq.idempotent(b.buf); err != nil {
		return err
	}
	text := b.buf
	if isForm(rq.HTTP, text) {
		if !rq.Route.Vault {
			return errBodyIsForm
		}
		if text, err = formToJSON(text); err != nil {
			return err
		}
	}
	if text, err = rewrite(text); err != nil {
		return err
	}
	warning, err := decodeJSON(text, in, !rq.Route.Vault, rq.Route.ResetValues)
	err = listKnownFields(err, text, in)
	if warning != "" {
		rq.Warnings().Warn(warning)
	}
	if err == nil {
		rq.Warnings().WarnMinor(warningsOfNulls(text, in)...)
		if rq.Call != nil {
			rq.Call.Emptied = emptiedSettings(text, in)
		}
		err = rq.limitItems(b, in)
	}
	return err
}

// idempotent passes the Idempotency-Key header to the call, along with the method, path, query and
// body that identify the request. PUT counts as POST.
func (rq *Request) idempotent(body []byte) error {
	keys := rq.HTTP.Header[wire.HeaderIdempotencyKey]
	if len(keys) == 0 || rq.Call == nil || rq.Route.IgnoresIdempotencyKey {
		return nil
	}
	if len(keys) > 1 {
		return ErrDuplicateIdempotencyKey
	}
	method := rq.Origin.Method
	if method == http.MethodPut {
		method = http.MethodPost
	}
	if rq.MustWrap {
		method += " wrapped" // so that repeating the request without the header does not return the bare result
	}
	if rq.Route.SecretBody {
		body = nil
	}
	return rq.Call.Idempotent(keys[0], []byte(method), []byte(rq.Origin.Path), []byte(rq.HTTP.URL.RawQuery), body)
}

// nameLargestField explains a write that does not fit into a raft entry, and returns other errors unchanged. The
// field's name comes from the request's type, never from the caller.
func nameLargestField(err error, request any) error {
	if _, tooLarge := errors.AsType[*errs.TooLargeToStore](err); !tooLarge {
		return err
	}
	var fields map[string]jsontext.Value
	if text, failed := json.Marshal(request); failed != nil || json.Unmarshal(text, &fields) != nil || len(fields) == 0 {
		return err
	}
	largest := ""
	for name, value := range fields {
		if len(value) > len(fields[largest]) {
			largest = name
		}
	}
	return errs.Errorf(errs.BadRequest, "%v; the largest field of this request is '%s', with %d bytes", err, largest, len(fields[largest]))
}
