package rest

import (
	"context"
	"reflect"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/mount"
	"github.com/signet-kms/signet/kms/transit"
)

// The adapters in this file turn a method from one of the kms packages into an HTTP handler. This
// keeps each entry in the route table to one line. Pick the adapter that matches the method's
// signature. If a route needs more, such as query parameters or a special status, call [Handle]
// directly.

// objectName identifies the object that a request's URL path refers to. For transit keys it is a
// transit.KeyRef, built from the path variables {mount} and {name}. For mounts it is a mount.Ref. Otherwise it is a string, and
// the route must have exactly one path variable.
type objectName interface {
	string | transit.KeyRef | mount.Ref
}

func nameInPath[Name objectName](rq *Request) (name Name) {
	switch to := any(&name).(type) {
	case *transit.KeyRef:
		*to = rq.KeyRef()
	case *mount.Ref:
		*to = rq.MountRef()
	case *string:
		if len(rq.Vars) != 1 {
			panic("api: the adapter needs exactly one variable in " + rq.Route.Path)
		}
		for _, value := range rq.Vars {
			*to = value
		}
	}
	return name
}

// Read adapts a method that takes no input and returns a response.
func Read[Resp any](method func(*kms.Call) (Resp, error)) Handler {
	return Handle(func(rq *Request, _ *Nothing) (Resp, error) {
		return method(rq.Call)
	})
}

// ReadNamed is like [Read], but also passes the name from the path to the method.
func ReadNamed[Name objectName, Resp any](method func(*kms.Call, Name) (Resp, error)) Handler {
	return Handle(func(rq *Request, _ *Nothing) (Resp, error) {
		return method(rq.Call, nameInPath[Name](rq))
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
func ListNamed[Name objectName](method func(*kms.Call, Name) ([]string, error)) Handler {
	return Handle(func(rq *Request, _ *Nothing) (*wire.Keys, error) {
		names, err := method(rq.Call, nameInPath[Name](rq))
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
func WriteNamed[Name objectName, Req, Resp any](method func(context.Context, *kms.Call, Name, Req) (Resp, error)) Handler {
	return Handle(func(rq *Request, in *Req) (Resp, error) {
		return method(rq.Context(), rq.Call, nameInPath[Name](rq), *in)
	})
}

// Update adapts a method that takes a request body and returns no data.
func Update[Req any](method func(context.Context, *kms.Call, Req) error) Handler {
	return Handle(func(rq *Request, in *Req) (Nothing, error) {
		return Nothing{}, method(rq.Context(), rq.Call, *in)
	})
}

// UpdateNamed is like [Update], but also passes the name from the path to the method.
func UpdateNamed[Name objectName, Req any](method func(context.Context, *kms.Call, Name, Req) error) Handler {
	return Handle(func(rq *Request, in *Req) (Nothing, error) {
		return Nothing{}, method(rq.Context(), rq.Call, nameInPath[Name](rq), *in)
	})
}

// Trigger adapts a method, such as key rotation, whose only input is the name in the URL path. The
// request body is still decoded, as an object with no known fields.
func Trigger[Name objectName, Resp any](method func(context.Context, *kms.Call, Name) (Resp, error)) Handler {
	return Handle(func(rq *Request, _ *struct{}) (Resp, error) {
		return method(rq.Context(), rq.Call, nameInPath[Name](rq))
	})
}

// Remove adapts a method that deletes the object named in the path. The body is not read.
func Remove[Name objectName](method func(context.Context, *kms.Call, Name) error) Handler {
	return Handle(func(rq *Request, _ *Nothing) (Nothing, error) {
		return Nothing{}, method(rq.Context(), rq.Call, nameInPath[Name](rq))
	})
}

// BeforeLogin is like [Write], for a public route.
func BeforeLogin[Req, Resp any](method func(context.Context, *kms.Call, Req) (Resp, error)) Handler {
	return Handle(func(rq *Request, in *Req) (out Resp, err error) {
		if err := rq.Begin(false); err != nil {
			return out, err
		}
		return method(rq.Context(), rq.Call, *in)
	})
}

// Login adapts the login of an auth method. Its route is public, and its operation is "auth/TYPE/login".
func Login[Req any](method func(context.Context, *kms.Call, Req) (kms.Token, auth.TokenInfo, error)) Handler {
	return BeforeLogin(func(ctx context.Context, c *kms.Call, in Req) (Issued, error) {
		return LoggedIn(method(ctx, c, in))
	})
}

func LoggedIn(token kms.Token, info auth.TokenInfo, err error) (Issued, error) {
	if err != nil {
		return Issued{}, err
	}
	return Issued{Auth: AuthOf(info, token.Reveal())}, nil
}

// Fetch is like [Read], for a method that may wait for other nodes.
func Fetch[Resp any](method func(context.Context, *kms.Call) (Resp, error)) Handler {
	return Handle(func(rq *Request, _ *Nothing) (Resp, error) {
		return method(rq.Context(), rq.Call)
	})
}

func (rq *Request) KeyRef() transit.KeyRef {
	return transit.KeyRef{Mount: rq.Vars["mount"], Name: rq.Vars["name"]}
}

// MountRef returns the mount that a path below sys/mounts, sys/auth or sys/audit refers to.
func (rq *Request) MountRef() mount.Ref {
	kind, _, _ := strings.Cut(strings.TrimPrefix(rq.Origin.Path, "sys/"), "/")
	return mount.Ref{Kind: mount.Kind(kind), Path: rq.Vars["name"]}
}

func AuthOf(t auth.TokenInfo, token string) *wire.Auth {
	meta := t.Meta
	if meta == nil {
		meta = map[string]string{}
	}
	d := t.Data()
	return &wire.Auth{
		ClientToken: wire.SecretOf(token), Accessor: d.Accessor, Policies: t.Policies, TokenPolicies: t.Policies,
		IdentityPolicies: []string{}, Metadata: meta, LeaseDuration: int64(t.Left / time.Second), Renewable: t.Renewable,
		Orphan: t.Orphan, TokenType: d.Type, NumUses: t.Uses,
	}
}
