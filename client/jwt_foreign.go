package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

const foreignPath = "jwt/foreign"

// WriteForeignIssuer creates or replaces an issuer outside Signet. [JWT.Verify] and the revocations by
// token, jti and subject then take its name.
func (j JWT) WriteForeignIssuer(ctx context.Context, name string, settings wire.ForeignIssuer) (wire.ForeignIssuerData, error) {
	return j.foreignIssuer(ctx, call{method: http.MethodPut, mutates: true, body: settings}, name)
}

// ReadForeignIssuer describes a foreign issuer, or returns an error that matches [ErrNotFound].
func (j JWT) ReadForeignIssuer(ctx context.Context, name string) (wire.ForeignIssuerData, error) {
	return j.foreignIssuer(ctx, call{method: http.MethodGet}, name)
}

// ListForeignIssuers returns the sorted names of the foreign issuers.
func (j JWT) ListForeignIssuers(ctx context.Context) ([]string, error) {
	return list(ctx, j.c, foreignPath)
}

// DeleteForeignIssuer deletes a foreign issuer, if there is one. The revocations of its tokens stay.
func (j JWT) DeleteForeignIssuer(ctx context.Context, name string) error {
	path, err := join(foreignPath, name)
	if err != nil {
		return err
	}
	return j.c.run(ctx, call{method: http.MethodDelete, path: path, mutates: true})
}

func (j JWT) foreignIssuer(ctx context.Context, cl call, name string) (_ wire.ForeignIssuerData, err error) {
	if cl.path, err = join(foreignPath, name); err != nil {
		return wire.ForeignIssuerData{}, err
	}
	return fetch[wire.ForeignIssuerData](ctx, j.c, cl)
}
