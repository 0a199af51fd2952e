package client

import (
	"context"
	"encoding/base64"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
)

// Transit provides the endpoints of one transit mount.
type Transit struct {
	c     *Client
	mount string
}

// Transit returns the API for a transit mount. An empty mount means "transit".
func (c *Client) Transit(mount string) Transit {
	if mount = strings.Trim(mount, "/"); mount == "" {
		mount = "transit"
	}
	return Transit{c, mount}
}

// CreateKey creates a key. If the key already exists, it is returned unchanged and [Config.Warn]
// receives a warning.
func (t Transit) CreateKey(ctx context.Context, name string, req wire.KeyCreateRequest) (wire.KeyData, error) {
	return t.writeKey(ctx, req, name)
}

// ReadKey describes a key and its newest 100 versions. Use [Transit.ReadKeyVersions] for older
// versions. If the key does not exist, the error matches [ErrNotFound].
func (t Transit) ReadKey(ctx context.Context, name string) (wire.KeyData, error) {
	return t.ReadKeyNewest(ctx, name, 100) // ask for 100 explicitly: by default the server lists only versions in use
}

// ReadDerivedKey describes a derived ed25519 key with the public keys that it has for a context. It
// shows the given version or, for version 0, the newest 100. Other keys ignore the context.
func (t Transit) ReadDerivedKey(ctx context.Context, name string, keyContext []byte, version int) (wire.KeyData, error) {
	query := url.Values{"context": {base64.StdEncoding.EncodeToString(keyContext)}}
	if version == 0 {
		query.Set("limit", "100")
	} else {
		query.Set("version", strconv.Itoa(version))
	}
	return t.readKey(ctx, name, query)
}

// ListKeys returns the names of all keys, sorted.
func (t Transit) ListKeys(ctx context.Context) ([]string, error) {
	path, err := t.path("keys")
	if err != nil {
		return nil, err
	}
	return list(ctx, t.c, path)
}

// ConfigureKey changes a key's settings. Settings that req omits are left unchanged.
func (t Transit) ConfigureKey(ctx context.Context, name string, req wire.KeyConfigRequest) (wire.KeyData, error) {
	return t.writeKey(ctx, req, name, "config")
}

// ReadKeysConfig returns the settings that all keys of the mount share.
func (t Transit) ReadKeysConfig(ctx context.Context) (wire.KeysConfig, error) {
	path, err := t.path("config", "keys")
	if err != nil {
		return wire.KeysConfig{}, err
	}
	return fetch[wire.KeysConfig](ctx, t.c, call{method: http.MethodGet, path: path})
}

// ConfigureKeys changes the settings that all keys of the mount share. Settings that req omits are
// left unchanged.
func (t Transit) ConfigureKeys(ctx context.Context, req wire.KeysConfigRequest) (wire.KeysConfig, error) {
	return post[wire.KeysConfig](ctx, t, call{body: req, mutates: true}, []string{"config", "keys"})
}

// RotateKey adds a key version. The new version takes over signing and encryption immediately,
// unless the key has a lead time that delays activation.
func (t Transit) RotateKey(ctx context.Context, name string) (wire.KeyData, error) {
	return t.writeKey(ctx, struct{}{}, name, "rotate")
}

// Sign signs req.Input. req.BatchInput must be nil.
func (t Transit) Sign(ctx context.Context, key string, req wire.SignRequest) (wire.SignData, error) {
	return t.sign(ctx, key, call{body: req})
}

func (t Transit) sign(ctx context.Context, key string, cl call) (wire.SignData, error) {
	out, err := post[wire.SignData](ctx, t, cl, []string{"sign", key})
	if err == nil && out.Signature == "" {
		err = t.missing("signature", "sign", key)
	}
	return out, err
}

// SignBatch signs the items in req.BatchInput. It returns one result per item, in order, each with
// its own error.
func (t Transit) SignBatch(ctx context.Context, key string, req wire.SignRequest) ([]wire.SignResult, error) {
	return batch[wire.SignResult](ctx, t, req, len(req.BatchInput), "sign", key)
}

// Verify reports whether req.Signature is valid for req.Input. req.BatchInput must be nil. A
// malformed signature is an error.
func (t Transit) Verify(ctx context.Context, key string, req wire.VerifyRequest) (bool, error) {
	// Valid is a pointer, so that a response without the field is not mistaken for false.
	type verdict struct {
		Valid *bool `json:"valid"`
	}
	out, err := transitOp[verdict](ctx, t, req, "verify", key)
	if err == nil && out.Valid == nil {
		err = t.missing("verdict", "verify", key)
	}
	return err == nil && *out.Valid, err
}

// VerifyBatch verifies the items in req.BatchInput.
func (t Transit) VerifyBatch(ctx context.Context, key string, req wire.VerifyRequest) ([]wire.VerifyResult, error) {
	return batch[wire.VerifyResult](ctx, t, req, len(req.BatchInput), "verify", key)
}

// Encrypt encrypts req.Plaintext. req.BatchInput must be nil. If the key is missing and the mount
// allows it (see [wire.KeysConfig]), the server creates the key.
func (t Transit) Encrypt(ctx context.Context, key string, req wire.EncryptRequest) (wire.EncryptData, error) {
	out, err := transitOp[wire.EncryptData](ctx, t, req, "encrypt", key)
	if err == nil && out.Ciphertext == "" {
		err = t.missing("ciphertext", "encrypt", key)
	}
	return out, err
}

// EncryptBatch encrypts the items in req.BatchInput. It returns one result per item, in order, each
// with its own error.
//
// The returned error is nil even if every item failed, and a failed item's ciphertext is empty. Prefer
// [Transit.EncryptAll], which returns an error if any value fails.
func (t Transit) EncryptBatch(ctx context.Context, key string, req wire.EncryptRequest) ([]wire.EncryptResult, error) {
	return batch[wire.EncryptResult](ctx, t, req, len(req.BatchInput), "encrypt", key)
}

// Decrypt decrypts req.Ciphertext. req.BatchInput must be nil.
func (t Transit) Decrypt(ctx context.Context, key string, req wire.DecryptRequest) ([]byte, error) {
	out, err := transitOp[wire.DecryptData](ctx, t, req, "decrypt", key)
	if err != nil {
		return nil, err
	}
	if !out.Plaintext.IsSet() {
		return nil, t.missing("plaintext", "decrypt", key)
	}
	return out.Plaintext.Value()
}

// DecryptBatch decrypts the items in req.BatchInput. It returns one result per item, in order, each
// with its own error.
//
// The returned error is nil even if every item failed, and a failed item's plaintext is empty. Prefer
// [Transit.DecryptAll], which returns an error if any value fails.
func (t Transit) DecryptBatch(ctx context.Context, key string, req wire.DecryptRequest) ([]wire.DecryptResult, error) {
	return batch[wire.DecryptResult](ctx, t, req, len(req.BatchInput), "decrypt", key)
}

// path builds a request path from the mount and the given names, and validates each segment. The
// mount may have several segments.
func (t Transit) path(names ...string) (string, error) {
	return join("", append(strings.Split(t.mount, "/"), names...)...)
}

// writeKey sends a write to an endpoint under keys/.
func (t Transit) writeKey(ctx context.Context, req any, names ...string) (wire.KeyData, error) {
	path, err := t.path(append([]string{"keys"}, names...)...)
	if err != nil {
		return wire.KeyData{}, err
	}
	return t.keyData(ctx, call{method: http.MethodPost, path: path, body: req, mutates: true})
}

func (t Transit) keyData(ctx context.Context, cl call) (wire.KeyData, error) {
	out, err := fetch[wire.KeyData](ctx, t.c, cl)
	if err == nil && out.Name == "" && out.Adoption == nil { // after a dry run, the key may not exist
		err = cl.badResponse("missing key")
	}
	return out, err
}

// transitOp calls a transit operation that is safe to repeat.
func transitOp[T any](ctx context.Context, t Transit, req any, names ...string) (T, error) {
	return post[T](ctx, t, call{body: req}, names)
}

func batch[T any](ctx context.Context, t Transit, req any, items int, names ...string) ([]T, error) {
	out, err := post[wire.BatchData[T]](ctx, t, call{body: req, accept: isBatch, lengthy: true}, names)
	if err == nil && len(out.BatchResults) != items {
		return nil, t.missing("batch results", names...)
	}
	return out.BatchResults, err
}

// missing returns the error for a response that lacks a required field.
func (t Transit) missing(field string, names ...string) error {
	return call{method: http.MethodPost, path: t.mount + "/" + strings.Join(names, "/")}.badResponse("missing " + field)
}

// isBatch reports whether body contains batch results. It ignores the HTTP status, because a batch
// with a failed item can return its results with an error status.
func isBatch(_ int, body []byte) bool {
	var probe struct {
		Data struct {
			BatchResults jsontext.Value `json:"batch_results"`
		} `json:"data"`
	}
	return json.Unmarshal(body, &probe) == nil && probe.Data.BatchResults.Kind() == '['
}

func post[T any](ctx context.Context, t Transit, cl call, names []string) (T, error) {
	path, err := t.path(names...)
	if err != nil {
		var zero T
		return zero, err
	}
	cl.method, cl.path = http.MethodPost, path
	return fetch[T](ctx, t.c, cl)
}
