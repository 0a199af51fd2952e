package client

import (
	"context"

	"github.com/signet-kms/signet/client/wire"
)

// Rewrap re-encrypts req.Ciphertext with req.KeyVersion, or by default the latest version.
// req.BatchInput must be nil. The plaintext stays on the server.
func (t Transit) Rewrap(ctx context.Context, key string, req wire.RewrapRequest) (wire.EncryptData, error) {
	out, err := transitOp[wire.EncryptData](ctx, t, req, "rewrap", key)
	if err == nil && out.Ciphertext == "" {
		err = t.missing("ciphertext", "rewrap", key)
	}
	return out, err
}

// RewrapBatch re-encrypts the items in req.BatchInput. It returns one result per item, in order,
// each with its own error.
//
// The returned error is nil even if every item failed, and a failed item's ciphertext is empty. Prefer
// [Transit.RewrapAll], which returns an error if any value fails.
func (t Transit) RewrapBatch(ctx context.Context, key string, req wire.RewrapRequest) ([]wire.EncryptResult, error) {
	return batch[wire.EncryptResult](ctx, t, req, len(req.BatchInput), "rewrap", key)
}

// DataKey generates a data encryption key. It returns the key both in plaintext, for immediate use,
// and encrypted, for storing with the data.
func (t Transit) DataKey(ctx context.Context, key string, req wire.DataKeyRequest) (wire.DataKeyData, error) {
	out, err := t.dataKey(ctx, "plaintext", key, req)
	if err == nil && !out.Plaintext.IsSet() {
		err = t.missing("plaintext", "datakey", "plaintext", key)
	}
	return out, err
}

// WrappedDataKey is like DataKey, but returns only the encrypted key. Use [Transit.Decrypt] to
// recover the plaintext.
func (t Transit) WrappedDataKey(ctx context.Context, key string, req wire.DataKeyRequest) (wire.DataKeyData, error) {
	return t.dataKey(ctx, "wrapped", key, req)
}

func (t Transit) dataKey(ctx context.Context, kind, key string, req wire.DataKeyRequest) (wire.DataKeyData, error) {
	out, err := transitOp[wire.DataKeyData](ctx, t, req, "datakey", kind, key)
	if err == nil && out.Ciphertext == "" {
		err = t.missing("ciphertext", "datakey", kind, key)
	}
	return out, err
}
