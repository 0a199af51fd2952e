package api

import (
	"context"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/transit"
)

// The adapters in this file turn a method of a kms package into a handler, so that its route is
// one line of the table. Pick the one with the method's signature. A route that needs more, such
// as query parameters or a special status, passes a function of its own to handle.

// objectName identifies the object in a path: a transit key, or else the pattern's only variable.
type objectName interface{ string | transit.KeyRef }

func nameInPath[Name objectName](rq *request) (name Name) {
	switch to := any(&name).(type) {
	case *transit.KeyRef:
		*to = rq.key()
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

// readNamed is read for the object named in the path.
func readNamed[Name objectName, Resp any](method func(*kms.Call, Name) (Resp, error)) handler {
	return handle(func(rq *request, _ *nothing) (Resp, error) {
		return method(rq.call, nameInPath[Name](rq))
	})
}

// list adapts a method that returns names. The response honours ?after= and ?limit=.
func list(method func(*kms.Call) ([]string, error)) handler {
	return handle(func(rq *request, _ *nothing) (*wire.Keys, error) {
		names, err := method(rq.call)
		return &wire.Keys{Keys: names}, err
	})
}

// listNamed is list for the children of the object named in the path.
func listNamed[Name objectName](method func(*kms.Call, Name) ([]string, error)) handler {
	return handle(func(rq *request, _ *nothing) (*wire.Keys, error) {
		names, err := method(rq.call, nameInPath[Name](rq))
		return &wire.Keys{Keys: names}, err
	})
}

// write adapts a method that takes a request body and returns a response.
func write[Req, Resp any](method func(context.Context, *kms.Call, Req) (Resp, error)) handler {
	return handle(func(rq *request, in *Req) (Resp, error) {
		ctx, cancel := rq.context()
		defer cancel()
		return method(ctx, rq.call, *in)
	})
}

// writeNamed is write for the object named in the path.
func writeNamed[Name objectName, Req, Resp any](method func(context.Context, *kms.Call, Name, Req) (Resp, error)) handler {
	return handle(func(rq *request, in *Req) (Resp, error) {
		ctx, cancel := rq.context()
		defer cancel()
		return method(ctx, rq.call, nameInPath[Name](rq), *in)
	})
}

// update adapts a method that takes a request body and returns no data.
func update[Req any](method func(context.Context, *kms.Call, Req) error) handler {
	return handle(func(rq *request, in *Req) (nothing, error) {
		ctx, cancel := rq.context()
		defer cancel()
		return nothing{}, method(ctx, rq.call, *in)
	})
}

// updateNamed is update for the object named in the path.
func updateNamed[Name objectName, Req any](method func(context.Context, *kms.Call, Name, Req) error) handler {
	return handle(func(rq *request, in *Req) (nothing, error) {
		ctx, cancel := rq.context()
		defer cancel()
		return nothing{}, method(ctx, rq.call, nameInPath[Name](rq), *in)
	})
}

// trigger adapts an action without parameters, such as a rotation, on the object named in the
// path. Any field in the body is an unknown field.
func trigger[Name objectName, Resp any](method func(context.Context, *kms.Call, Name) (Resp, error)) handler {
	return handle(func(rq *request, _ *struct{}) (Resp, error) {
		ctx, cancel := rq.context()
		defer cancel()
		return method(ctx, rq.call, nameInPath[Name](rq))
	})
}

// remove adapts a method that deletes the object named in the path. The body is not read.
func remove[Name objectName](method func(context.Context, *kms.Call, Name) error) handler {
	return handle(func(rq *request, _ *nothing) (nothing, error) {
		ctx, cancel := rq.context()
		defer cancel()
		return nothing{}, method(ctx, rq.call, nameInPath[Name](rq))
	})
}
