package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// ReadKeyVersion describes a key and one of its versions.
func (t Transit) ReadKeyVersion(ctx context.Context, name string, version int) (wire.KeyData, error) {
	return t.readKey(ctx, name, url.Values{"version": {strconv.Itoa(version)}})
}

// ReadKeyVersions describes a key and one page of its versions, starting at version after+1. The
// page holds at most limit (1 to 1000) versions. To read all versions, start with after = 0, then
// set after to the highest version of the previous page.
func (t Transit) ReadKeyVersions(ctx context.Context, name string, after, limit int) (wire.KeyData, error) {
	return t.readKey(ctx, name, url.Values{"after": {strconv.Itoa(after)}, "limit": {strconv.Itoa(limit)}})
}

// ReadKeyNewest describes a key and up to limit (1 to 1000) of its newest versions. Older versions
// are left out without a warning.
func (t Transit) ReadKeyNewest(ctx context.Context, name string, limit int) (wire.KeyData, error) {
	return t.readKey(ctx, name, url.Values{"limit": {strconv.Itoa(limit)}})
}

func (t Transit) readKey(ctx context.Context, name string, query url.Values) (wire.KeyData, error) {
	path, err := t.path("keys", name)
	if err != nil {
		return wire.KeyData{}, err
	}
	return t.keyData(ctx, call{method: http.MethodGet, path: path, query: query})
}

// DeleteKey takes a key out of service. The key's deletion_allowed setting must be true. The key is
// destroyed after a grace period of at least seven days, during which [Transit.UndeleteKey] can
// restore it.
func (t Transit) DeleteKey(ctx context.Context, name string) error {
	return t.deleteKey(ctx, name, url.Values{"undelete": {"true"}}) // undelete=true forces a grace period even if the server has none configured
}

// DeleteKeyAfter is like DeleteKey with a custom grace period. A period shorter than seven days
// requires sudo. A period of 0 destroys the key immediately and permanently, even if the key is
// already deleted.
func (t Transit) DeleteKeyAfter(ctx context.Context, name string, grace time.Duration) error {
	return t.deleteKey(ctx, name, url.Values{"grace": {grace.String()}})
}

func (t Transit) deleteKey(ctx context.Context, name string, query url.Values) error {
	path, err := t.path("keys", name)
	if err != nil {
		return err
	}
	return t.c.run(ctx, call{method: http.MethodDelete, path: path, query: query, mutates: true})
}

// UndeleteKey restores a deleted key with all its versions.
func (t Transit) UndeleteKey(ctx context.Context, name string) (wire.KeyData, error) {
	return t.writeKey(ctx, struct{}{}, name, "undelete")
}

// DeletedKeys describes the keys that are deleted and not destroyed yet.
func (t Transit) DeletedKeys(ctx context.Context) (wire.DeletedKeys, error) {
	path, err := t.path("keys")
	if err != nil {
		return wire.DeletedKeys{}, err
	}
	query := listQuery()
	query.Set("deleted", "true")
	out, err := fetch[wire.DeletedKeys](ctx, t.c, call{method: http.MethodGet, path: path, query: query})
	if refused, ok := err.(*Error); ok && refused.Code == wire.NotFound {
		return wire.DeletedKeys{}, nil
	}
	return out, err
}

// TrimKey permanently erases the key's versions below minAvailable, which must not exceed
// min_decryption_version or min_encryption_version.
func (t Transit) TrimKey(ctx context.Context, name string, minAvailable int) (wire.KeyData, error) {
	return t.writeKey(ctx, wire.KeyTrimRequest{MinAvailableVersion: wire.IntOf(minAvailable)}, name, "trim")
}
