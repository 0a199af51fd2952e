package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
)

// Errors of response wrapping. A wrapping token that is unknown, expired or used gives an error that
// matches [ErrNotFound].
var (
	// ErrWrapped is what a call inside [Wrap] returns in place of its result.
	ErrWrapped = errors.New("the response is wrapped")
	// ErrNothingWrapped: the function given to [Wrap] succeeded, but got no response that could be
	// wrapped.
	ErrNothingWrapped = errors.New("the call succeeded, but returned no response to wrap")
	// ErrCreationPath: a wrapping token holds the response of another request than expected.
	// Somebody may have replaced it on its way.
	ErrCreationPath = errors.New("the wrapping token was created by a different endpoint than expected")
)

// wrapKey is the context key of a *wrapRequest.
type wrapKey struct{}

// wrapRequest connects [Wrap] with the call made inside it.
type wrapRequest struct {
	ttl  time.Duration
	info atomic.Pointer[wire.WrapInfo]
}

// Wrap has the server wrap the response of the call that do makes with the given context, and returns
// the wrapping token. The call's result never reaches this program: the call returns [ErrWrapped],
// which Wrap does not pass on. ttl is rounded up to whole seconds.
//
//	info, err := client.Wrap(ctx, 2*time.Minute, func(ctx context.Context) error {
//		_, err := c.AppRole().CreateSecretID(ctx, "web", wire.SecretIDRequest{})
//		return err
//	})
//
// Backups, restores and the calls of [Wrapping] are not wrapped. Errors: those of do, and
// [ErrNothingWrapped].
func Wrap(ctx context.Context, ttl time.Duration, do func(ctx context.Context) error) (*wire.WrapInfo, error) {
	if ttl <= 0 {
		return nil, errWrapTTL
	}
	asked := &wrapRequest{ttl: ttl}
	err := do(context.WithValue(ctx, wrapKey{}, asked))
	if info := asked.info.Load(); info != nil {
		return info, nil
	}
	if err == nil {
		err = ErrNothingWrapped
	}
	return nil, err
}

var errWrapTTL = errors.New("the lifetime of a wrapping token must be positive")

// send is like exchange, but obeys an enclosing [Wrap].
func (c *Client) send(ctx context.Context, cl call) (*response, error) {
	asked, _ := ctx.Value(wrapKey{}).(*wrapRequest)
	if asked == nil {
		return c.exchange(ctx, cl)
	}
	ctx = context.WithValue(ctx, wrapKey{}, nil) // a token source may make calls of its own
	if cl.neverWrapped {
		return c.exchange(ctx, cl)
	}
	if asked.info.Load() != nil {
		return nil, errors.New("the request wasn't sent because Wrap can wrap only one call; " +
			"use a separate Wrap for each")
	}
	cl.wrapTTL, cl.accept = asked.ttl, nil
	info, err := c.fetchWrapInfo(ctx, cl)
	if err != nil {
		return nil, err
	}
	asked.info.Store(info)
	return nil, ErrWrapped
}

// fetchWrapInfo sends a call whose response is a wrapping token.
func (c *Client) fetchWrapInfo(ctx context.Context, cl call) (*wire.WrapInfo, error) {
	got, err := c.exchange(ctx, cl)
	if err != nil {
		return nil, err
	}
	var env wire.WrappedResponse
	if len(got.body) != 0 {
		if err := cl.decode(got, &env); err != nil {
			return nil, err
		}
	}
	c.warnAll(env.Warnings)
	switch {
	case env.WrapInfo != nil && env.WrapInfo.Token.Reveal() != "":
		return env.WrapInfo, nil
	case env.Data != nil || env.Auth != nil:
		return nil, cl.badResponse("it is not wrapped, so a proxy may have dropped the header " + wire.HeaderWrapTTL)
	}
	return nil, ErrNothingWrapped
}

func (cl call) setWrapHeader(h http.Header) {
	if cl.wrapTTL > 0 {
		h.Set(wire.HeaderWrapTTL, strconv.FormatInt(int64((cl.wrapTTL-1)/time.Second+1), 10))
	}
}

// Wrapping provides the endpoints under sys/wrapping/.
type Wrapping struct{ c *Client }

// Wrapping returns the API for sys/wrapping/.
func (c *Client) Wrapping() Wrapping { return Wrapping{c} }

// Wrap wraps data, which must encode as a JSON object. To wrap the response of a call, use [Wrap].
func (w Wrapping) Wrap(ctx context.Context, ttl time.Duration, data any) (*wire.WrapInfo, error) {
	if ttl <= 0 {
		return nil, errWrapTTL
	}
	return w.c.fetchWrapInfo(ctx, call{method: http.MethodPost, path: "sys/wrapping/wrap", mutates: true, body: data, wrapTTL: ttl})
}

// Rewrap uses up a wrapping token and returns a new one for the same response, with a full lifetime.
func (w Wrapping) Rewrap(ctx context.Context, token Secret) (*wire.WrapInfo, error) {
	return w.c.fetchWrapInfo(ctx, call{method: http.MethodPost, path: "sys/wrapping/rewrap", mutates: true, body: wire.TokenRequest{Token: token}})
}

// Lookup describes a wrapping token without using it. The client needs no token of its own.
func (w Wrapping) Lookup(ctx context.Context, token Secret) (wire.WrappingData, error) {
	return fetch[wire.WrappingData](ctx, w.c, call{
		method: http.MethodPost, path: "sys/wrapping/lookup", noToken: true, neverWrapped: true, body: wire.TokenRequest{Token: token},
	})
}

// Unwrap uses up a wrapping token. It decodes the data of the wrapped response into data, which must
// be a pointer or nil, and returns the response's auth block, which is nil unless it issues a token.
// The client needs no token of its own.
//
// The call is retried only if an attempt certainly had no effect. After [ErrOutcomeUnknown], Lookup
// shows whether the token is still unused.
func (w Wrapping) Unwrap(ctx context.Context, token Secret, data any) (*wire.Auth, error) {
	if token.Reveal() == "" {
		return nil, errors.New("the wrapping token is empty")
	}
	cl := call{
		method: http.MethodPost, path: "sys/wrapping/unwrap", mutates: true, unkeyed: true, neverWrapped: true, token: token,
		accept: func(status int, body []byte) bool { // a batch with failed items
			var env wire.Envelope[*struct{}]
			return status == http.StatusBadRequest && json.Unmarshal(body, &env) == nil && env.Data != nil
		},
	}
	got, err := w.c.send(ctx, cl)
	if err != nil {
		return nil, err
	}
	var env wire.Envelope[jsontext.Value]
	if err := cl.decode(got, &env); err != nil {
		return nil, err
	}
	w.c.warnAll(env.Warnings, env.WarningSubcodes...)
	if data != nil && len(env.Data) != 0 {
		err = cl.decode(&response{body: env.Data}, data)
	}
	return env.Auth, err
}

// Owners lists who holds the cluster's room for wrapped responses. It needs sudo.
func (w Wrapping) Owners(ctx context.Context) (wire.WrappingOwners, error) {
	return fetch[wire.WrappingOwners](ctx, w.c, call{method: http.MethodGet, path: "sys/wrapping/owners", neverWrapped: true})
}

// RevokeOwner revokes all wrapping tokens of the owner with an ID from Owners. It needs sudo. If that
// owner has none, the error matches [ErrNotFound].
func (w Wrapping) RevokeOwner(ctx context.Context, id string) error {
	path, err := join("sys/wrapping/owners", id)
	if err != nil {
		return err
	}
	return w.c.run(ctx, call{method: http.MethodDelete, path: path, mutates: true, neverWrapped: true})
}

var secretIDPath = regexp.MustCompile(`^auth/.+/role/[^/]+/(custom-)?secret-id$`)

// LoginWrapped is like Login, for a secret ID that arrives in a wrapping token. It uses that token
// only if it holds the response of a request for a secret ID; otherwise the error is [ErrCreationPath].
func (a AppRole) LoginWrapped(ctx context.Context, roleID string, wrappingToken Secret) (*wire.Auth, error) {
	about, err := a.c.Wrapping().Lookup(ctx, wrappingToken)
	if err != nil {
		return nil, err
	}
	if !secretIDPath.MatchString(about.CreationPath) {
		return nil, fmt.Errorf("%w: %s doesn't create secret IDs", ErrCreationPath, oneLine(about.CreationPath))
	}
	var made wire.SecretIDCreated
	if _, err := a.c.Wrapping().Unwrap(ctx, wrappingToken, &made); err != nil {
		return nil, err
	}
	return a.Login(ctx, roleID, made.SecretID)
}
