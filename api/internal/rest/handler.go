package rest

import (
	"reflect"

	"github.com/signet-kms/signet/client/readback"
	"github.com/signet-kms/signet/client/wire"
)

// Nothing is the request or response type that stands for an empty body.
type Nothing struct{}

// Bare is a response sent without Vault's envelope.
type Bare[T any] struct{ Value T }

// Issued is a response whose auth block carries a token; its data is null.
type Issued struct{ Auth *wire.Auth }

// Handler serves a route, and tells the OpenAPI document what the route takes and returns.
type Handler struct {
	// serve writes the response itself on success. On failure it returns the error, and the server
	// records the rejection and writes the response.
	serve func(rq *Request) error
	// usesReply is true if serve sends its result with [Request.Reply].
	usesReply bool

	Body      reflect.Type // struct that describes the request body; nil if there is none or it is a stream
	BodyMedia string       // media type of the request body; empty for JSON
	Query     reflect.Type // struct with a [Param] for each query parameter; nil if there is none
	Responses []Response   // the forms of a response that is not an error
	Only      []string     // if it is not nil, the route uses only these fields of the body and the response
	Required  []string     // see Requiring
}

// Response describes one form of a response that is not an error.
type Response struct {
	// Type is the Go type that the JSON is encoded from. It is inside Vault's envelope unless it is
	// [Nothing], [Issued], or a [Bare]. It is nil if Media describes the response.
	Type  reflect.Type
	Media string // media type, unless the response is application/json from a Type or has no body

	Status  string // empty for 200, or for 204 if Type is Nothing; "default" if the client can choose the status
	Meaning string // tells the reader when the server sends this form
}

// When returns r with the given status and meaning.
func (r Response) When(status, meaning string) Response {
	r.Status, r.Meaning = status, meaning
	return r
}

// ResponseOf describes a response that is encoded from T.
func ResponseOf[T any]() Response { return Response{Type: reflect.TypeFor[T]()} }

// RawResponse describes a response with the given media type. Without one, the response has only headers.
func RawResponse(media string) Response { return Response{Media: media} }

// Returning replaces the description of the responses. Use it if the handler's function returns an
// interface, or a type that encodes itself.
func (h Handler) Returning(responses ...Response) Handler {
	h.Responses = responses
	return h
}

// Or adds further forms of the response.
func (h Handler) Or(responses ...Response) Handler {
	return h.Returning(append(h.Responses, responses...)...)
}

// WithBody describes a request body that the handler reads by itself.
func (h Handler) WithBody(media string, fields reflect.Type) Handler {
	h.BodyMedia, h.Body = media, fields
	return h
}

// Requiring lists all fields that the body of a POST must have, in place of those that its type marks as required. Use
// it for a type that routes with different needs share. It only describes: the operation checks its own input.
func (h Handler) Requiring(fields ...string) Handler {
	h.Required = fields
	return h
}

// WithQuery describes query parameters that the handler reads by itself.
func (h Handler) WithQuery(parameters reflect.Type) Handler {
	h.Query = parameters
	return h
}

// Direct returns a handler for another protocol than JSON, such as a stream or an OAuth endpoint.
func Direct(serve func(rq *Request) error, responses ...Response) Handler {
	return Handler{serve: serve, Responses: responses}
}

// Handle turns a typed function into a handler. The handler reads the body within the route's
// limit, decodes it, calls the function, and writes the result.
func Handle[Req, Resp any](do func(rq *Request, in *Req) (Resp, error)) Handler {
	return HandlePrepared(nil, func(rq *Request, in *Req, _ Nothing) (Resp, error) { return do(rq, in) })
}

// HandleQuery is like [Handle], for a route with query parameters. Query is a struct of [Param] fields.
func HandleQuery[Query, Req, Resp any](do func(rq *Request, q *Query, in *Req) (Resp, error)) Handler {
	h := Handle(func(rq *Request, in *Req) (Resp, error) { return do(rq, QueryOf[Query](rq), in) })
	return h.WithQuery(reflect.TypeFor[Query]())
}

// HandlePrepared is like [Handle], but first passes the body's text through prepare. That returns
// the text to decode, and what it has found for do. A request without a body skips prepare.
func HandlePrepared[Req, Found, Resp any](
	prepare func(text []byte) ([]byte, Found, error), do func(rq *Request, in *Req, found Found) (Resp, error),
) Handler {
	h := Direct(func(rq *Request) error {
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

		rq.Reply(out)
		return nil
	}, ResponseOf[Resp]())

	h.usesReply = true
	if body := reflect.TypeFor[Req](); body != reflect.TypeFor[Nothing]() {
		h.Body = body
	}
	return h
}

// After returns a handler that calls check before it reads the body, and stops at its error.
func (h Handler) After(check func(rq *Request) error) Handler {
	serve := h.serve
	h.serve = func(rq *Request) error {
		if err := check(rq); err != nil {
			return err
		}
		return serve(rq)
	}
	return h
}

// WriteBack is like [Handle], for a write that also takes what the read of its path returns, which is
// a Data. The operation calls Call.Overwrites, so that the warning names only the read-only fields that
// differ. Without that call it names them all.
func WriteBack[Data, Req, Resp any](do func(rq *Request, in *Req) (Resp, error)) Handler {
	split := func(text []byte) (body []byte, readOnly readback.ReadOnly, err error) {
		text = TrimJSON(text)
		if len(text) == 0 || text[0] != '{' || TooDeep(text) {
			return text, nil, nil // DecodeJSON has the answer to these
		}
		if body, readOnly, err = readback.Split[Req, Data](text); err != nil {
			return nil, nil, badBody(err, text)
		}
		return body, readOnly, nil
	}
	return HandlePrepared(split, func(rq *Request, in *Req, readOnly readback.ReadOnly) (Resp, error) {
		rq.ReadOnly = readOnly
		out, err := do(rq, in)
		if warning := readOnly.Warning(rq.Call.Overwritten); warning != "" {
			rq.Warnings().Warn(warning)
		}
		return out, err
	})
}

// Batched is like [Handle], for an operation that returns a Data, or a batch with a Result for each item.
func Batched[Data, Result, Req any](do func(rq *Request, in *Req) (any, error)) Handler {
	return Handle(do).Returning(ResponseOf[Data](), ResponseOf[wire.BatchData[Result]]())
}
