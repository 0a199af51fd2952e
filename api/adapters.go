package api

import (
	"context"
	"reflect"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/mount"
	"github.com/signet-kms/signet/kms/transit"
)

// The adapters in this file turn a method from one of the kms packages into an HTTP handler. This
// keeps each entry in the route table to one line. Pick the adapter that matches the method's
// signature. If a route needs more, such as query parameters or a special status, call [handle]
// directly.

// objectName identifies the object that a request's URL path refers to. For transit keys it is a
// transit.KeyRef, built from the path variables {mount} and {name}. For mounts it is a mount.Ref. Otherwise it is a string, and
// the route must have exactly one path variable.
type objectName interface {
	string | transit.KeyRef | mount.Ref
}

func nameInPath[Name objectName](rq *request) (name Name) {
	switch to := any(&name).(type) {
	case *transit.KeyRef:
		*to = rq.key()
	case *mount.Ref:
		*to = rq.mountRef()
	case *string:
		if len(rq.vars) != 1 {
			panic("api: the adapter needs exactly one variable in " + rq.route.pattern)
		}
		for _, value := range rq.vars {
			*to = value
		}
	}
	return name
}

// read adapts a method that takes no input and returns a response.
func read[Resp any](method func(*kms.Call) (Resp, error)) handler {
	return handle(func(rq *request, _ *nothing) (Resp, error) {
		return method(rq.call)
	})
}

// readNamed is like [read], but also passes the name from the path to the method.
func readNamed[Name objectName, Resp any](method func(*kms.Call, Name) (Resp, error)) handler {
	return handle(func(rq *request, _ *nothing) (Resp, error) {
		return method(rq.call, nameInPath[Name](rq))
	})
}

// list adapts a method that returns names. Clients can ask for one page of them with ?after= and
// ?limit=. Pages are in string order ("10" before "2"), whatever order the method returns.
func list(method func(*kms.Call) ([]string, error)) handler {
	return handle(func(rq *request, _ *nothing) (*wire.Keys, error) {
		names, err := method(rq.call)
		return &wire.Keys{Keys: names}, err
	}).withQuery(reflect.TypeFor[PageQuery]())
}

// listNamed is like [list], but also passes the name from the path to the method. Its pages are in
// string order too ("10" before "2").
func listNamed[Name objectName](method func(*kms.Call, Name) ([]string, error)) handler {
	return handle(func(rq *request, _ *nothing) (*wire.Keys, error) {
		names, err := method(rq.call, nameInPath[Name](rq))
		return &wire.Keys{Keys: names}, err
	}).withQuery(reflect.TypeFor[PageQuery]())
}

// write adapts a method that takes a request body and returns a response.
func write[Req, Resp any](method func(context.Context, *kms.Call, Req) (Resp, error)) handler {
	return handle(func(rq *request, in *Req) (Resp, error) {
		return method(rq.context(), rq.call, *in)
	})
}

// writeNamed is like [write], but also passes the name from the path to the method.
func writeNamed[Name objectName, Req, Resp any](method func(context.Context, *kms.Call, Name, Req) (Resp, error)) handler {
	return handle(func(rq *request, in *Req) (Resp, error) {
		return method(rq.context(), rq.call, nameInPath[Name](rq), *in)
	})
}

// update adapts a method that takes a request body and returns no data.
func update[Req any](method func(context.Context, *kms.Call, Req) error) handler {
	return handle(func(rq *request, in *Req) (nothing, error) {
		return nothing{}, method(rq.context(), rq.call, *in)
	})
}

// updateNamed is like [update], but also passes the name from the path to the method.
func updateNamed[Name objectName, Req any](method func(context.Context, *kms.Call, Name, Req) error) handler {
	return handle(func(rq *request, in *Req) (nothing, error) {
		return nothing{}, method(rq.context(), rq.call, nameInPath[Name](rq), *in)
	})
}

// trigger adapts a method, such as key rotation, whose only input is the name in the URL path. The
// request body is still decoded, as an object with no known fields.
func trigger[Name objectName, Resp any](method func(context.Context, *kms.Call, Name) (Resp, error)) handler {
	return handle(func(rq *request, _ *struct{}) (Resp, error) {
		return method(rq.context(), rq.call, nameInPath[Name](rq))
	})
}

// remove adapts a method that deletes the object named in the path. The body is not read.
func remove[Name objectName](method func(context.Context, *kms.Call, Name) error) handler {
	return handle(func(rq *request, _ *nothing) (nothing, error) {
		return nothing{}, method(rq.context(), rq.call, nameInPath[Name](rq))
	})
}

// beforeLogin is like [write], for a public route.
func beforeLogin[Req, Resp any](method func(context.Context, *kms.Call, Req) (Resp, error)) handler {
	return handle(func(rq *request, in *Req) (out Resp, err error) {
		if err := rq.begin(false); err != nil {
			return out, err
		}
		return method(rq.context(), rq.call, *in)
	})
}

// login adapts the login of an auth method. Its route is public, and its operation is "auth/TYPE/login".
func login[Req any](method func(context.Context, *kms.Call, Req) (kms.Token, auth.TokenInfo, error)) handler {
	return beforeLogin(func(ctx context.Context, c *kms.Call, in Req) (issued, error) {
		return loggedIn(method(ctx, c, in))
	})
}

func loggedIn(token kms.Token, info auth.TokenInfo, err error) (issued, error) {
	if err != nil {
		return issued{}, err
	}
	return issued{Auth: authOf(info, token.Reveal())}, nil
}

// fetch is like [read], for a method that may wait for other nodes.
func fetch[Resp any](method func(context.Context, *kms.Call) (Resp, error)) handler {
	return handle(func(rq *request, _ *nothing) (Resp, error) {
		return method(rq.context(), rq.call)
	})
}
