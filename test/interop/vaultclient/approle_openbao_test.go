//go:build openbao

package vaultclient

import "context"

// approleLogin uses the generic API, because OpenBao publishes no AppRole package.
func approleLogin(ctx context.Context, c *client, roleID, secretID string) (*secret, error) {
	s, err := c.Logical().WriteWithContext(ctx, "auth/approle/login", object{"role_id": roleID, "secret_id": secretID})
	if err == nil {
		c.SetToken(s.Auth.ClientToken)
	}
	return s, err
}
