package client

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// Mounts manages transit engines and auth methods. A path may have several segments, as in "team/eu".
// The path of an auth method begins with "auth/".
type Mounts struct{ c *Client }

// Mounts returns the API for sys/mounts and sys/auth.
func (c *Client) Mounts() Mounts { return Mounts{c} }

// mountPath returns the path at which a mount is managed.
func mountPath(path string) (string, error) {
	path, isAuth := strings.CutPrefix(strings.Trim(path, "/"), "auth/")
	if isAuth {
		return join("sys/auth", strings.Split(path, "/")...)
	}
	return join("sys/mounts", strings.Split(path, "/")...)
}

func (m Mounts) change(ctx context.Context, method, path, suffix string, query url.Values, body any) error {
	at, err := mountPath(path)
	if err != nil {
		return err
	}
	if strings.HasSuffix(at, "/tune") && strings.Count(at, "/") > 2 { // it would name the settings of another mount
		return ErrBadName
	}
	return m.c.run(ctx, call{method: method, path: at + suffix, query: query, mutates: true, body: body})
}

// Enable creates a mount. If req has no type, it is "approle" for an auth method and otherwise
// "transit". An auth method requires sudo.
func (m Mounts) Enable(ctx context.Context, path string, req wire.EnableMountRequest) error {
	if req.Type.Value == "" {
		req.Type = wire.StringOf("transit")
		if strings.HasPrefix(strings.TrimLeft(path, "/"), "auth/") {
			req.Type = wire.StringOf("approle")
		}
	}
	return m.change(ctx, http.MethodPost, path, "", nil, req)
}

// Engines returns the engines by path, as [Sys.Mounts] does. Paths end with "/".
func (m Mounts) Engines(ctx context.Context) (wire.Mounts, error) { return m.c.Sys().Mounts(ctx) }

// AuthMethods returns the auth methods by their path below auth/. Paths end with "/".
func (m Mounts) AuthMethods(ctx context.Context) (wire.Mounts, error) {
	return fetch[wire.Mounts](ctx, m.c, call{method: http.MethodGet, path: "sys/auth"})
}

// Read describes a mount.
func (m Mounts) Read(ctx context.Context, path string) (wire.Mount, error) {
	at, err := mountPath(path)
	if err != nil {
		return wire.Mount{}, err
	}
	return fetch[wire.Mount](ctx, m.c, call{method: http.MethodGet, path: at})
}

// Tune changes the settings that req has. An auth method requires sudo.
func (m Mounts) Tune(ctx context.Context, path string, req wire.MountSettings) error {
	return m.change(ctx, http.MethodPost, path, "/tune", nil, req)
}

// Move gives a mount another path. Policies are not changed, and an auth method's tokens are revoked.
// It requires sudo.
func (m Mounts) Move(ctx context.Context, from, to string) error {
	body := wire.RemountRequest{From: wire.StringOf(from), To: wire.StringOf(to)}
	return m.c.run(ctx, call{method: http.MethodPost, path: "sys/remount", mutates: true, body: body})
}

// Disable deletes a mount, and succeeds if there is none. A transit engine's keys are destroyed after
// its grace period, during which [Mounts.Undelete] can bring it back. An auth method's roles and tokens
// are removed at once.
func (m Mounts) Disable(ctx context.Context, path string) error {
	return m.change(ctx, http.MethodDelete, path, "", nil, nil)
}

// ForceDisable is like Disable for an auth method, even if a key's approvers log in with it. Nobody can then approve
// until [Transit.RecoverApprovalRule] replaces the key's rule.
func (m Mounts) ForceDisable(ctx context.Context, path string) error {
	return m.change(ctx, http.MethodDelete, path, "", url.Values{"force": {"true"}}, nil)
}

// DisableAfter is like Disable for a transit engine, with a custom grace period. A period shorter
// than the default requires sudo, and 0 destroys the keys immediately and permanently.
func (m Mounts) DisableAfter(ctx context.Context, path string, grace time.Duration) error {
	return m.change(ctx, http.MethodDelete, path, "", url.Values{"grace": {grace.String()}}, nil)
}

// Deleted lists the disabled engines whose keys are not destroyed yet.
func (m Mounts) Deleted(ctx context.Context) ([]wire.DeletedMount, error) {
	out, err := fetch[wire.DeletedMounts](ctx, m.c, call{method: http.MethodGet, path: "sys/deleted-mounts"})
	return out.Mounts, err
}

// Undelete brings back a disabled engine with its keys. An empty path selects the one it had. It
// requires sudo.
func (m Mounts) Undelete(ctx context.Context, accessor, path string) error {
	at, err := join("sys/deleted-mounts", accessor, "undelete")
	if err != nil {
		return err
	}
	return m.c.run(ctx, call{method: http.MethodPost, path: at, mutates: true, body: wire.UndeleteMountRequest{Path: wire.StringOf(path)}})
}

// Destroy permanently erases the keys of a disabled engine. It requires sudo.
func (m Mounts) Destroy(ctx context.Context, accessor string) error {
	at, err := join("sys/deleted-mounts", accessor)
	if err != nil {
		return err
	}
	return m.c.run(ctx, call{method: http.MethodDelete, path: at, mutates: true})
}
