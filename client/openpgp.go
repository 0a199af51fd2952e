package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// ReadOpenPGP returns the OpenPGP certificates of a key. The list is empty if the key has none.
func (t Transit) ReadOpenPGP(ctx context.Context, name string) (wire.OpenPGPData, error) {
	return t.openPGP(ctx, call{method: http.MethodGet}, name, "openpgp")
}

// SetOpenPGP stores an OpenPGP certificate with the key versions that it contains.
func (t Transit) SetOpenPGP(ctx context.Context, name string, req wire.OpenPGPRequest) (wire.OpenPGPData, error) {
	return t.openPGP(ctx, call{method: http.MethodPost, body: req, mutates: true}, name, "openpgp")
}

// RevokeOpenPGP permanently revokes the OpenPGP certificate of a key version.
func (t Transit) RevokeOpenPGP(ctx context.Context, name string, version int) (wire.OpenPGPData, error) {
	req := wire.OpenPGPRevokeRequest{Version: wire.IntOf(version)}
	return t.openPGP(ctx, call{method: http.MethodPost, body: req, mutates: true}, name, "openpgp", "revoke")
}

func (t Transit) openPGP(ctx context.Context, cl call, segments ...string) (out wire.OpenPGPData, err error) {
	if cl.path, err = t.path(append([]string{"keys"}, segments...)...); err != nil {
		return out, err
	}
	if out, err = fetch[wire.OpenPGPData](ctx, t.c, cl); err == nil && out.Name == "" {
		err = cl.badResponse("missing key name")
	}
	return out, err
}
