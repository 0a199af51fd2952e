package client

import (
	"context"
	"net/http"
	"strconv"

	"github.com/signet-kms/signet/client/wire"
)

// RotateWith is like [JWT.Rotate], but the next version may have another algorithm or key type, or be
// imported. Both versions are published meanwhile, each with its own algorithm.
func (j JWT) RotateWith(ctx context.Context, issuer string, req wire.RotateIssuerRequest) (wire.RotationData, error) {
	return j.rotate(ctx, req, "jwt/rotate", issuer)
}

// Activate makes a version of an outbound issuer the one that signs. 0 selects the pending version. The
// former signer stays active, so it can be activated again.
func (j JWT) Activate(ctx context.Context, issuer string, version int) (wire.RotationData, error) {
	return j.rotate(ctx, wire.ActivateRequest{Version: wire.Int{Value: int64(version), Set: version != 0}}, "jwt/rotation", issuer, "activate")
}

// IssuerVersion returns a version of an issuer's key with its public key and certificate, or an error that
// matches [ErrNotFound].
func (j JWT) IssuerVersion(ctx context.Context, issuer string, version int) (wire.IssuerKeyData, error) {
	return j.issuerVersion(ctx, call{method: http.MethodGet}, issuer, version)
}

// SetIssuerVersion stores the kid, iss or certificate that an outbound issuer's partner has on record for a
// version, or makes a self-signed certificate for it.
func (j JWT) SetIssuerVersion(ctx context.Context, issuer string, version int, req wire.IssuerVersionRequest) (wire.IssuerKeyData, error) {
	return j.issuerVersion(ctx, call{method: http.MethodPost, mutates: true, body: req}, issuer, version)
}

func (j JWT) issuerVersion(ctx context.Context, c call, issuer string, version int) (_ wire.IssuerKeyData, err error) {
	if c.path, err = join(issuerPath, issuer, "versions", strconv.Itoa(version)); err != nil {
		return wire.IssuerKeyData{}, err
	}
	return fetch[wire.IssuerKeyData](ctx, j.c, c)
}
