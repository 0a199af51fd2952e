package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// AppRole provides the endpoints of one AppRole mount.
type AppRole struct{ authMount }

// AppRole returns the API for auth/approle/.
func (c *Client) AppRole() AppRole { return c.AppRoleAt("approle") }

// AppRoleAt returns the API for another AppRole mount, such as "ci" or "auth/ci".
func (c *Client) AppRoleAt(mount string) AppRole { return AppRole{c.authAt(mount)} }

// Login exchanges a role ID and a secret ID for a new token. The client needs no token to call it.
// Pass the zero Secret if the role does not require a secret ID.
//
// Some secret IDs allow only a limited number of logins, so Login is retried only if the previous
// attempt certainly had no effect.
func (a AppRole) Login(ctx context.Context, roleID string, secretID Secret) (*wire.Auth, error) {
	return a.login(ctx, call{body: wire.LoginRequest{RoleID: wire.StringOf(roleID), SecretID: secretID}}, "login")
}

// WriteRole creates a role, or updates an existing one with the fields set in req.
func (a AppRole) WriteRole(ctx context.Context, name string, req wire.AppRoleRequest) error {
	return a.run(ctx, http.MethodPost, name, "", req)
}

// ReadRole describes a role, or returns an error that matches [ErrNotFound].
func (a AppRole) ReadRole(ctx context.Context, name string) (wire.AppRoleData, error) {
	return approle[wire.AppRoleData](ctx, a, http.MethodGet, name, "", nil)
}

// ListRoles returns the names of all roles, sorted.
func (a AppRole) ListRoles(ctx context.Context) ([]string, error) {
	return a.list(ctx, "role")
}

// DeleteRole removes a role and its secret IDs. Tokens issued through the role stay valid until
// they expire, but cannot be renewed.
func (a AppRole) DeleteRole(ctx context.Context, name string) error {
	return a.run(ctx, http.MethodDelete, name, "", nil)
}

// RoleID returns a role's ID, which is not secret.
func (a AppRole) RoleID(ctx context.Context, name string) (string, error) {
	data, err := approle[wire.RoleIDData](ctx, a, http.MethodGet, name, "/role-id", nil)
	return data.RoleID, err
}

// WriteRoleID replaces a role's ID. The old ID stops working.
func (a AppRole) WriteRoleID(ctx context.Context, name, id string) error {
	return a.run(ctx, http.MethodPost, name, "/role-id", wire.AppRoleRequest{RoleID: wire.StringOf(id)})
}

// CreateSecretID creates a secret ID for a role, using req.SecretID if it is set. The secret ID
// cannot be retrieved again.
func (a AppRole) CreateSecretID(ctx context.Context, name string, req wire.SecretIDRequest) (wire.SecretIDCreated, error) {
	subpath := "/secret-id"
	if !req.SecretID.IsZero() {
		subpath = "/custom-secret-id"
	}
	return approle[wire.SecretIDCreated](ctx, a, http.MethodPost, name, subpath, req)
}

// ListSecretIDs returns the accessors of a role's secret ids.
func (a AppRole) ListSecretIDs(ctx context.Context, name string) ([]string, error) {
	path, err := a.path("role", name)
	if err != nil {
		return nil, err
	}
	return list(ctx, a.c, path+"/secret-id")
}

// LookupSecretID describes the secret ID with the given accessor, or returns an error that matches
// [ErrNotFound].
func (a AppRole) LookupSecretID(ctx context.Context, name, accessor string) (wire.SecretIDData, error) {
	return approle[wire.SecretIDData](ctx, a, http.MethodPost, name, "/secret-id-accessor/lookup", wire.SecretIDRef{Accessor: accessor})
}

// DestroySecretID removes the secret ID with the given accessor. Once it returns, every new login
// with that secret ID fails.
func (a AppRole) DestroySecretID(ctx context.Context, name, accessor string) error {
	return a.run(ctx, http.MethodPost, name, "/secret-id-accessor/destroy", wire.SecretIDRef{Accessor: accessor})
}

func (a AppRole) run(ctx context.Context, method, name, subpath string, body any) error {
	path, err := a.path("role", name)
	if err != nil {
		return err
	}
	return a.c.run(ctx, call{method: method, path: path + subpath, mutates: true, body: body})
}

func approle[T any](ctx context.Context, a AppRole, method, name, subpath string, body any) (T, error) {
	path, err := a.path("role", name)
	if err != nil {
		var zero T
		return zero, err
	}
	changes := method != http.MethodGet && subpath != "/secret-id-accessor/lookup"
	return fetch[T](ctx, a.c, call{method: method, path: path + subpath, mutates: changes, body: body})
}
