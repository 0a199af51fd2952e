package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// APIRequest is a request for [Client.Request].
type APIRequest struct {
	Method string         // an HTTP method
	Path   string         // relative to /v1/, and not escaped
	Query  url.Values     // may be nil
	Body   jsontext.Value // nil sends no body

	// FirstNode sends the request only to the first address. Set it for endpoints that act on one node, such as
	// sys/seal.
	FirstNode bool
}

// Request calls any path below /v1/ on the client's own addresses. Unlike [Client.Raw], it returns the whole response
// body, which may contain secrets and need not be JSON. A client without a token sends none.
//
// A status of 400 or above is an [*Error], except in a report from sys/health. A path that has an empty, ".", or ".."
// segment is [ErrBadName]. Not every endpoint supports idempotency keys, so a write whose outcome is unknown is
// retried only if ctx has a key from [WithIdempotencyKey].
func (c *Client) Request(ctx context.Context, req APIRequest) (status int, body []byte, err error) {
	for segment := range strings.SplitSeq(strings.TrimSuffix(req.Path, "/"), "/") {
		if segment == "" || segment == "." || segment == ".." {
			return 0, nil, fmt.Errorf(`%w: the path has an empty, ".", or ".." segment`, ErrBadName)
		}
	}

	_, err = c.CurrentToken(ctx)
	noToken := errors.Is(err, ErrNoToken)
	if err != nil && !noToken {
		return 0, nil, err
	}

	cl := call{
		method:  req.Method,
		path:    req.Path,
		query:   req.Query,
		mutates: req.Method != http.MethodGet,
		noToken: noToken,
		unkeyed: ctx.Value(contextKey{}) == nil,
		pinned:  req.FirstNode,
	}
	if req.Body != nil {
		cl.body = req.Body
	}
	if req.Path == "sys/health" {
		cl.accept = isHealth
	}

	got, err := c.send(ctx, cl)
	if err != nil {
		return 0, nil, err
	}
	return got.status, got.body, nil
}
