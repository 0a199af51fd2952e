package client

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

const issuerPath = "jwt/issuers"

// WriteIssuer creates an issuer and its key, or updates an existing issuer with the fields set in
// req.
func (j JWT) WriteIssuer(ctx context.Context, name string, req wire.IssuerRequest) (wire.IssuerData, error) {
	return j.issuer(ctx, call{method: http.MethodPut, mutates: true, body: req}, name)
}

// ReadIssuer describes an issuer and the versions of its key, or returns an error
// that matches [ErrNotFound].
func (j JWT) ReadIssuer(ctx context.Context, name string) (wire.IssuerData, error) {
	return j.issuer(ctx, call{method: http.MethodGet}, name)
}

// ListIssuers returns the sorted names of the issuers that are not deleted.
func (j JWT) ListIssuers(ctx context.Context) ([]string, error) { return list(ctx, j.c, issuerPath) }

// DeletedIssuers describes the issuers that are deleted and not destroyed yet.
func (j JWT) DeletedIssuers(ctx context.Context) (wire.DeletedIssuers, error) {
	query := listQuery()
	query.Set("deleted", "true")
	out, err := fetch[wire.DeletedIssuers](ctx, j.c, call{method: http.MethodGet, path: issuerPath, query: query})
	if refused, ok := err.(*Error); ok && refused.Code == wire.NotFound {
		return wire.DeletedIssuers{}, nil
	}
	return out, err
}

// DeleteIssuer takes an issuer out of service, including its JWKS and discovery document. The
// issuer must have deletion_allowed set. The issuer and its key are destroyed after a grace period
// of at least seven days, during which [JWT.UndeleteIssuer] can restore them.
func (j JWT) DeleteIssuer(ctx context.Context, name string) error {
	return j.deleteIssuer(ctx, name, nil)
}

// DeleteIssuerAfter is like DeleteIssuer with a custom grace period. A period shorter than seven
// days requires sudo.
func (j JWT) DeleteIssuerAfter(ctx context.Context, name string, grace time.Duration) error {
	return j.deleteIssuer(ctx, name, url.Values{"grace": {grace.String()}})
}

func (j JWT) deleteIssuer(ctx context.Context, name string, query url.Values) error {
	path, err := join(issuerPath, name)
	if err != nil {
		return err
	}
	return j.c.run(ctx, call{method: http.MethodDelete, path: path, query: query, mutates: true})
}

// UndeleteIssuer restores a deleted issuer with its key and profiles.
func (j JWT) UndeleteIssuer(ctx context.Context, name string) (wire.IssuerData, error) {
	return j.issuer(ctx, call{method: http.MethodPost, mutates: true, body: struct{}{}}, name, "undelete")
}

// issuer calls an endpoint under jwt/issuers and decodes the response as an issuer description.
func (j JWT) issuer(ctx context.Context, cl call, names ...string) (wire.IssuerData, error) {
	path, err := join(issuerPath, names...)
	if err != nil {
		return wire.IssuerData{}, err
	}
	cl.path = path
	return fetch[wire.IssuerData](ctx, j.c, cl)
}
