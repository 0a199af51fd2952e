package api

import (
	"net/http"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

var errBodyIsForm = errs.New(http.StatusBadRequest, wire.InvalidJSON, `the body is a form, not a JSON object: this endpoint takes only JSON, such as {"name": "value"}`)

// nothing is the request or response type that stands for an empty body.
type nothing struct{}

// bare is a response sent without Vault's envelope.
type bare[T any] struct{ value T }

// issued is a response whose auth block carries a token; its data is null.
type issued struct{ auth *wire.Auth }

// handle turns a typed function into a handler. The handler reads the body within the route's
// limit, decodes it, calls the function and writes the result.
func handle[Req, Resp any](do func(rq *request, in *Req) (Resp, error)) handler {
	return handleRewritten(nil, do)
}

// handleRewritten is like [handle], but passes the body through rewrite, if that is not nil.
func handleRewritten[Req, Resp any](rewrite func([]byte) ([]byte, error), do func(rq *request, in *Req) (Resp, error)) handler {
	return func(rq *request) error {
		var in Req
		if err := rq.decode(&in, rewrite); err != nil {
			rq.s.kms.Core.Reject(rq.origin, rq.call, err)
			return err
		}
		rq.warnOfQuery(&in)
		out, err := do(rq, &in)
		if err != nil {
			return nameLargestField(err, &in)
		}
		rq.reply(out)
		return nil
	}
}

// decode reads the request body, if the route takes one, and decodes it into the given value.
func (rq *request) decode(in any, rewrite func([]byte) ([]byte, error)) error {
	if _, none := in.(*nothing); none || rq.r.Body == nil || rq.r.Body == http.NoBody {
		rq.warnOfBody()
		return rq.idempotent(nil)
	}
	from := rq.s.bodies
	if rq.anonymous() {
		from = rq.s.publicBodies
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
	if isForm(rq.r, text) {
		if rq.route.own {
			return errBodyIsForm
		}
		if text, err = formToJSON(text); err != nil {
			return err
		}
	}
	if rewrite != nil {
		if text, err = rewrite(text); err != nil {
			return err
		}
	}
	warning, err := decodeJSON(text, in, rq.route.own)
	err = listKnownFields(err, text, in)
	if warning != "" {
		rq.warnings().Warn(warning)
	}
	if err == nil {
		rq.empty, err = findEmptyFields(text, in)
	}
	if err == nil {
		err = rq.limitItems(b, in)
	}
	return err
}

// idempotent passes the Idempotency-Key header to the call, along with the method, path, query and
// body that identify the request. PUT counts as POST.
func (rq *request) idempotent(body []byte) error {
	keys := rq.r.Header[wire.HeaderIdempotencyKey]
	if len(keys) == 0 || rq.call == nil || rq.route.auth == shares { // a ceremony counts each share once anyway
		return nil
	}
	if len(keys) > 1 {
		return errDuplicateIdempotencyKey
	}
	method := rq.origin.Method
	if method == http.MethodPut {
		method = http.MethodPost
	}
	if rq.mustWrap {
		method += " wrapped" // so that repeating the request without the header does not return the bare result
	}
	if rq.route.action == "sys/wrapping/wrap" {
		body = nil // the state would keep a hash of the secret, against which guesses could be tested; a repeat is refused either way
	}
	return rq.call.Idempotent(keys[0], []byte(method), []byte(rq.origin.Path), []byte(rq.r.URL.RawQuery), body)
}
