package api

import (
	"net/http"
	"reflect"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

var errBodyIsForm = errs.New(http.StatusBadRequest, wire.InvalidJSON, `the body is a form, not a JSON object: this endpoint takes only JSON, such as {"name": "value"}`)

// nothing is the request or response type that stands for an empty body.
type nothing struct{}

// bare is a response sent without Vault's envelope.
type bare[T any] struct{ Value T }

// issued is a response whose auth block carries a token; its data is null.
type issued struct{ Auth *wire.Auth }

// handler serves a route, and tells the OpenAPI document what the route takes and returns.
type handler struct {
	// serve writes the response itself on success. On failure it returns the error, and the server
	// records the rejection and writes the response.
	serve func(rq *request) error

	Body      reflect.Type // struct that describes the request body; nil if there is none or it is a stream
	BodyMedia string       // media type of the request body; empty for JSON
	Query     reflect.Type // struct with a [Param] for each query parameter; nil if there is none
	Responses []Response   // the forms of a successful response
}

// Response describes one form of a successful response.
type Response struct {
	// Type is the Go type that the JSON is encoded from. It is inside Vault's envelope unless it is
	// [Nothing], [Issued], or a [Bare]. It is nil if Media describes the response.
	Type  reflect.Type
	Media string // media type of a response that is not encoded from a type; empty if it has no body
}

// responseOf describes a response that is encoded from T.
func responseOf[T any]() Response { return Response{Type: reflect.TypeFor[T]()} }

// rawResponse describes a response with the given media type. Without one, the response has only headers.
func rawResponse(media string) Response { return Response{Media: media} }

// returning replaces the description of the responses. Use it if the handler's function returns an
// interface, or a type that encodes itself.
func (h handler) returning(responses ...Response) handler {
	h.Responses = responses
	return h
}

// withBody describes a request body that the handler reads by itself.
func (h handler) withBody(media string, fields reflect.Type) handler {
	h.BodyMedia, h.Body = media, fields
	return h
}

// withQuery describes query parameters that the handler reads by itself.
func (h handler) withQuery(parameters reflect.Type) handler {
	h.Query = parameters
	return h
}

// direct returns a handler for another protocol than JSON, such as a stream or an OAuth endpoint.
func direct(serve func(rq *request) error, responses ...Response) handler {
	return handler{serve: serve, Responses: responses}
}

// handle turns a typed function into a handler. The handler reads the body within the route's
// limit, decodes it, calls the function, and writes the result.
func handle[Req, Resp any](do func(rq *request, in *Req) (Resp, error)) handler {
	return handlePrepared(nil, func(rq *request, in *Req, _ nothing) (Resp, error) { return do(rq, in) })
}

// handleQuery is like [handle], for a route with query parameters. Query is a struct of [Param] fields.
func handleQuery[Query, Req, Resp any](do func(rq *request, q *Query, in *Req) (Resp, error)) handler {
	h := handle(func(rq *request, in *Req) (Resp, error) { return do(rq, queryOf[Query](rq), in) })
	return h.withQuery(reflect.TypeFor[Query]())
}

// handlePrepared is like [handle], but first passes the body's text through prepare. That returns
// the text to decode, and what it has found for do. A request without a body skips prepare.
func handlePrepared[Req, Found, Resp any](
	prepare func(text []byte) ([]byte, Found, error), do func(rq *request, in *Req, found Found) (Resp, error),
) handler {
	h := direct(func(rq *request) error {
		var in Req
		var found Found
		err := rq.decode(&in, func(text []byte) (_ []byte, err error) {
			if prepare != nil {
				text, found, err = prepare(text)
			}
			return text, err
		})
		if err != nil {
			return err
		}
		rq.warnOfQuery(&in)
		out, err := do(rq, &in, found)
		if err != nil {
			return nameLargestField(err, &in)
		}
		rq.reply(out)
		return nil
	}, responseOf[Resp]())
	if body := reflect.TypeFor[Req](); body != reflect.TypeFor[nothing]() {
		h.Body = body
	}
	return h
}

// after returns a handler that calls check before it reads the body, and stops at its error.
func (h handler) after(check func(rq *request) error) handler {
	serve := h.serve
	h.serve = func(rq *request) error {
		if err := check(rq); err != nil {
			return err
		}
		return serve(rq)
	}
	return h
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
		if !rq.route.vault {
			return errBodyIsForm
		}
		if text, err = formToJSON(text); err != nil {
			return err
		}
	}
	if text, err = rewrite(text); err != nil {
		return err
	}
	warning, err := decodeJSON(text, in, !rq.route.vault)
	err = listKnownFields(err, text, in)
	if warning != "" {
		rq.warnings().Warn(warning)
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
