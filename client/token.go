package client

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// Token provides the endpoints under auth/token/.
type Token struct{ c *Client }

// Token returns the API for auth/token/.
func (c *Client) Token() Token { return Token{c} }

// Create creates a child of the client's token.
func (t Token) Create(ctx context.Context, req wire.TokenCreateRequest) (*wire.Auth, error) {
	return t.auth(ctx, "auth/token/create", http.MethodPost, req)
}

// CreateOrphan creates a token without a parent, so revoking the caller's token does not affect it.
func (t Token) CreateOrphan(ctx context.Context, req wire.TokenCreateRequest) (*wire.Auth, error) {
	return t.auth(ctx, "auth/token/create-orphan", http.MethodPost, req)
}

// CreateWithRole creates a token with the settings of a token role.
func (t Token) CreateWithRole(ctx context.Context, role string, req wire.TokenCreateRequest) (*wire.Auth, error) {
	path, err := join("auth/token/create", role)
	if err != nil {
		return nil, err
	}
	return t.auth(ctx, path, http.MethodPost, req)
}

// Accessors returns the accessors of all tokens. It requires sudo.
func (t Token) Accessors(ctx context.Context) ([]string, error) {
	return list(ctx, t.c, "auth/token/accessors")
}

// LookupSelf describes the client's token.
func (t Token) LookupSelf(ctx context.Context) (wire.TokenData, error) {
	return fetch[wire.TokenData](ctx, t.c, call{method: http.MethodGet, path: "auth/token/lookup-self"})
}

// Lookup describes a token.
func (t Token) Lookup(ctx context.Context, token Secret) (wire.TokenData, error) {
	return fetch[wire.TokenData](ctx, t.c, call{
		method: http.MethodPost, path: "auth/token/lookup", body: wire.TokenRequest{Token: token},
	})
}

// LookupAccessor describes the token with the given accessor.
func (t Token) LookupAccessor(ctx context.Context, accessor string) (wire.TokenData, error) {
	return fetch[wire.TokenData](ctx, t.c, call{
		method: http.MethodPost, path: "auth/token/lookup-accessor", body: wire.AccessorRequest{Accessor: accessor},
	})
}

// RenewSelf renews the client's token. An increment of 0 requests its original TTL.
func (t Token) RenewSelf(ctx context.Context, increment time.Duration) (*wire.Auth, error) {
	return t.auth(ctx, "auth/token/renew-self", http.MethodPut, wire.RenewRequest{Increment: wire.DurationOf(increment)})
}

// Renew extends a token's lifetime.
func (t Token) Renew(ctx context.Context, token Secret, increment time.Duration) (*wire.Auth, error) {
	return t.auth(ctx, "auth/token/renew", http.MethodPut, wire.RenewRequest{Token: token, Increment: wire.DurationOf(increment)})
}

// RenewAccessor renews the token with the given accessor.
func (t Token) RenewAccessor(ctx context.Context, accessor string, increment time.Duration) (*wire.Auth, error) {
	return t.auth(ctx, "auth/token/renew-accessor", http.MethodPost,
		wire.RenewRequest{Accessor: accessor, Increment: wire.DurationOf(increment)})
}

// RevokeSelf revokes the client's token and its children.
func (t Token) RevokeSelf(ctx context.Context) error {
	err := t.c.run(ctx, call{method: http.MethodPut, path: "auth/token/revoke-self", mutates: true})
	if refused, ok := err.(*Error); ok && refused.Code == wire.InvalidToken && refused.mayHaveHappened {
		return nil // an earlier attempt revoked the token, but its response was lost
	}
	return err
}

// Revoke revokes a token and its children. Once it returns, new requests with those tokens fail.
func (t Token) Revoke(ctx context.Context, token Secret) error {
	return t.c.run(ctx, call{
		method: http.MethodPut, path: "auth/token/revoke", mutates: true, body: wire.TokenRequest{Token: token},
	})
}

// RevokeAccessor is like Revoke for the token with the given accessor. If there is none, the error
// matches [ErrNotFound].
func (t Token) RevokeAccessor(ctx context.Context, accessor string) error {
	return t.c.run(ctx, call{
		method: http.MethodPost, path: "auth/token/revoke-accessor", mutates: true, body: wire.AccessorRequest{Accessor: accessor},
	})
}

// RevokeOrphan revokes a token but not its children, which become orphans. If the token is gone, the
// error matches [ErrNotFound].
func (t Token) RevokeOrphan(ctx context.Context, token Secret) error {
	return t.c.run(ctx, call{
		method: http.MethodPut, path: "auth/token/revoke-orphan", mutates: true, body: wire.TokenRequest{Token: token},
	})
}

// RevokeOrphanAccessor is like RevokeOrphan for the token with the given accessor. A server of release 0.7.0 or
// earlier rejects the request, and revokes nothing.
func (t Token) RevokeOrphanAccessor(ctx context.Context, accessor string) error {
	return t.c.run(ctx, call{
		method:  http.MethodPut,
		path:    "auth/token/revoke-orphan",
		mutates: true,
		body:    wire.RevokeOrphanRequest{Accessor: accessor},
	})
}

// CountPath counts the tokens that RevokePath would revoke. It requires the read and sudo capabilities.
func (t Token) CountPath(ctx context.Context, path string) (wire.PathTokens, error) {
	path, err := revokePrefixPath(path)
	if err != nil {
		return wire.PathTokens{}, err
	}
	return fetch[wire.PathTokens](ctx, t.c, call{method: http.MethodGet, path: path})
}

func revokePrefixPath(prefix string) (string, error) {
	prefix = strings.TrimPrefix(strings.Trim(prefix, "/"), "v1/")
	return join("sys/leases/revoke-prefix", strings.Split(prefix, "/")...)
}

// RevokePath revokes the tokens that were issued at or below a path, such as "auth/approle/login" or
// "auth/token/create/ROLE", and their children. Batch tokens of logins end too. It returns the number of
// service tokens revoked, and requires sudo.
func (t Token) RevokePath(ctx context.Context, path string) (int, error) {
	path, err := revokePrefixPath(path)
	if err != nil {
		return 0, err
	}
	out, err := fetch[wire.RevokedTokens](ctx, t.c, call{method: http.MethodPut, path: path, mutates: true})
	return out.Tokens, err
}

func (t Token) auth(ctx context.Context, path, method string, body any) (*wire.Auth, error) {
	cl := call{method: method, path: path, mutates: true, body: body}
	var env wire.Envelope[*struct{}]
	if err := t.c.do(ctx, cl, &env); err != nil {
		return nil, err
	}
	t.c.warnAll(env.Warnings, env.WarningSubcodes...)
	// Renewing by accessor returns no token, and a batch token has no accessor.
	if env.Auth == nil || env.Auth.Accessor == "" && (env.Auth.TokenType != wire.BatchToken || env.Auth.ClientToken.Reveal() == "") {
		return nil, cl.badResponse("missing token")
	}
	return env.Auth, nil
}

// list returns the names from a LIST request. An empty list is not an error.
func list(ctx context.Context, c *Client, path string) ([]string, error) {
	out, err := fetch[wire.Keys](ctx, c, call{method: http.MethodGet, path: path, query: listQuery()})
	if refused, ok := err.(*Error); ok && refused.Code == wire.NotFound {
		return nil, nil
	}
	return out.Keys, err
}
