package rest

import (
	"context"
	"reflect"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
)

// The adapters in this file turn a method from one of the kms packages into an HTTP handler. This
// keeps each entry in the route table to one line. Pick the adapter that matches the method's
// signature. If a route needs more, such as query parameters or a special status, call [Handle]
// directly.

// nameInPath returns the value of the route's only path variable.
func nameInPath(rq *Request) string {
	if len(rq.Vars) == 1 {
		for _, value := range rq.Vars {
			return value
		}
	}
	panic("api: the adapter needs exactly one variable in " + rq.Route.Path)
}

// Read adapts a method that takes no input and returns a response.
func Read[Resp any](method func(*kms.Call) (Resp, error)) Handler {
	return Handle(func(rq *Request, _ *Nothing) (Resp, error) {
		return method(rq.Call)
	})
}

// ReadNamed is like [Read], but also passes the name from the path to the method.
func ReadNamed[Resp any](method func(*kms.Call, string) (Resp, error)) Handler {
	return Handle(func(rq *Request, _ *Nothing) (Resp, error) {
		return method(rq.Call, nameInPath(rq))
	})
}

// List adapts a method that returns names. Clients can ask for one page of them with ?after= and
// ?limit=. Pages are in string order ("10" before "2"), whatever order the method returns.
func List(method func(*kms.Call) ([]string, error)) Handler {
	return Handle(func(rq *Request, _ *Nothing) (*wire.Keys, error) {
		names, err := method(rq.Call)
		return &wire.Keys{Keys: names}, err
	}).WithQuery(reflect.TypeFor[PageQuery]())
}

// ListNamed is like [List], but also passes the name from the path to the method. Its pages are in
// string order too ("10" before "2").
func ListNamed(method func(*kms.Call, string) ([]string, error)) Handler {
	return Handle(func(rq *Request, _ *Nothing) (*wire.Keys, error) {
		names, err := method(rq.Call, nameInPath(rq))
		return &wire.Keys{Keys: names}, err
	}).WithQuery(reflect.TypeFor[PageQuery]())
}

// Write adapts a method that takes a request body and returns a response.
func Write[Req, Resp any](method func(context.Context, *kms.Call, Req) (Resp, error)) Handler {
	return Handle(func(rq *Request, in *Req) (Resp, error) {
		return method(rq.Context(), rq.Call, *in)
	})
}

// WriteNamed is like [Write], but also passes the name from the path to the method.
func WriteNamed[Req, Resp any](method func(context.Context, *kms.Call, string, Req) (Resp, error)) Handler {
	return Handle(func(rq *Request, in *Req) (Resp, error) {
		return method(rq.Context(), rq.Call, nameInPath(rq), *in)
	})
}

// Update adapts a method that takes a request body and returns no data.
func Update[Req any](method func(context.Context, *kms.Call, Req) error) Handler {
	return Handle(func(rq *Request, in *Req) (Nothing, error) {
		return Nothing{}, method(rq.Context(), rq.Call, *in)
	})
}

// UpdateNamed is like [Update], but also passes the name from the path to the method.
func UpdateNamed[Req any](method func(context.Context, *kms.Call, string, Req) error) Handler {
	return Handle(func(rq *Request, in *Req) (Nothing, error) {
		return Nothing{}, method(rq.Context(), rq.Call, nameInPath(rq), *in)
	})
}

// Trigger adapts a method, such as key rotation, whose only input is the name in the URL path. The
// request body is still decoded, as an object with no known fields.
func Trigger[Resp any](method func(context.Context, *kms.Call, string) (Resp, error)) Handler {
	return Handle(func(rq *Request, _ *struct{}) (Resp, error) {
		return method(rq.Context(), rq.Call, nameInPath(rq))
	})
}

// Remove adapts a method that deletes the object named in the path. The body is not read.
func Remove(method func(context.Context, *kms.Call, string) error) Handler {
	return Handle(func(rq *Request, _ *Nothing) (Nothing, error) {
		return Nothing{}, method(rq.Context(), rq.Call, nameInPath(rq))
	})
}

// Fetch is like [Read], for a method that may wait for other nodes.
func Fetch[Resp any](method func(context.Context, *kms.Call) (Resp, error)) Handler {
	return Handle(func(rq *Request, _ *Nothing) (Resp, error) {
		return method(rq.Context(), rq.Call)
	})
}
