package client

import (
	"context"
	"errors"
	"maps"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// ErrNoDetails is returned when a server of an earlier release lists names where details were asked for.
var ErrNoDetails = errors.New("the server is too old to list details; upgrade it, or list the names and read each one")

// The methods in this file send one request for each page of up to 1,000 names, and return all pages
// as one. KeyInfo lacks the objects that the caller may list but not read. Inside [Wrap], only the
// first page is requested.

// ListKeyDetails is like [Transit.ListKeys], and summarizes each key that the caller may read.
// Error: [ErrNoDetails].
func (t Transit) ListKeyDetails(ctx context.Context) (wire.DetailedList[wire.KeySummary], error) {
	path, err := t.path("keys")
	if err != nil {
		return wire.DetailedList[wire.KeySummary]{}, err
	}
	return listDetails[wire.KeySummary](ctx, t.c, path)
}

// ListIssuerDetails is like [JWT.ListIssuers], and describes each issuer that the caller may read.
// Error: [ErrNoDetails].
func (j JWT) ListIssuerDetails(ctx context.Context) (wire.DetailedList[wire.IssuerData], error) {
	return listDetails[wire.IssuerData](ctx, j.c, issuerPath)
}

// ListDetails is like [Application.List], and describes each application that the caller may read.
// Error: [ErrNoDetails].
func (a Application) ListDetails(ctx context.Context) (wire.DetailedList[wire.ApplicationData], error) {
	return listDetails[wire.ApplicationData](ctx, a.c, applicationPath)
}

// AccessorDetails is like [Token.Accessors], and describes each unexpired token if the caller may
// use [Token.LookupAccessor]. Error: [ErrNoDetails].
func (t Token) AccessorDetails(ctx context.Context) (wire.DetailedList[wire.TokenData], error) {
	return listDetails[wire.TokenData](ctx, t.c, "auth/token/accessors")
}

func listDetails[T any](ctx context.Context, c *Client, path string) (wire.DetailedList[T], error) {
	all := wire.DetailedList[T]{KeyInfo: map[string]T{}}
	cl := call{method: http.MethodGet, path: path, query: listQuery()}
	cl.query.Set("detail", "true")
	for {
		page, err := fetch[wire.DetailedList[T]](ctx, c, cl)
		if refused, ok := err.(*Error); ok && refused.Code == wire.NotFound {
			return all, nil
		}
		switch {
		case err != nil:
			return wire.DetailedList[T]{}, err
		case page.KeyInfo == nil:
			return wire.DetailedList[T]{}, ErrNoDetails
		case page.Next != "" && page.Next <= cl.query.Get("after"):
			return wire.DetailedList[T]{}, cl.badResponse("the next page of the list doesn't start after " +
				"the previous page")
		}
		all.Keys = append(all.Keys, page.Keys...)
		maps.Copy(all.KeyInfo, page.KeyInfo)
		if page.Next == "" {
			return all, nil
		}
		cl.query.Set("after", page.Next)
	}
}
