package client

import (
	"context"

	"github.com/signet-kms/signet/client/wire"
)

// HMAC computes the HMAC of req.Input. Any key type works, because every transit key includes an
// HMAC key. req.BatchInput must be nil.
func (t Transit) HMAC(ctx context.Context, key string, req wire.HMACRequest) (string, error) {
	out, err := transitOp[wire.HMACData](ctx, t, req, "hmac", key)
	if err == nil && out.HMAC == "" {
		err = t.missing("hmac", "hmac", key)
	}
	return out.HMAC, err
}

// HMACBatch computes an HMAC for each item in req.BatchInput. It returns one result per item, in
// order, each with its own error.
//
// The returned error is nil even if every item failed, and a failed item's HMAC is empty. Prefer
// [Transit.HMACAll], which returns an error if any value fails.
func (t Transit) HMACBatch(ctx context.Context, key string, req wire.HMACRequest) ([]wire.HMACResult, error) {
	return batch[wire.HMACResult](ctx, t, req, len(req.BatchInput), "hmac", key)
}

// VerifyHMAC reports whether mac is the HMAC of req.Input, using the hash algorithm in req. It
// returns an error if mac is not in the format that [Transit.HMAC] returns. It ignores
// req.KeyVersion and req.BatchInput.
func (t Transit) VerifyHMAC(ctx context.Context, key, mac string, req wire.HMACRequest) (bool, error) {
	return t.Verify(ctx, key, wire.VerifyRequest{
		SignOptions: wire.SignOptions{HashAlgorithm: req.HashAlgorithm, Algorithm: req.Algorithm},
		Input:       req.Input, HMAC: mac, Context: req.Context,
	})
}
