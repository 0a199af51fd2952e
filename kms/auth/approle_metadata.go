package auth

import (
	"maps"

	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/stored"
)

// secretIDMetadata is the metadata of a secret id of r that asks for asked. Forced claims
// of profiles may stand on it, so who logs in with a role, or with one of the same
// application, passes on what the login has, and chooses nothing without sudo. An orphan
// of the application has no login to go by, and gets none.
func secretIDMetadata(c *node.Call, r *stored.AppRole, asked map[string]string) map[string]string {
	login := c.Token
	for login != nil && login.Path != stored.LoginPath {
		login = c.View.Token(login.Parent)
	}
	own := r.Application != "" && r.Application == c.Token.Application || login != nil && login.Meta["role_name"] == r.Name
	if !own || c.Caller.Allow(c.Path, policy.Sudo) {
		return maps.Clone(asked)
	}
	kept := map[string]string{}
	if login != nil {
		maps.Copy(kept, login.Meta)
		delete(kept, "role_name") // each login has its own
	}
	if len(asked) > 0 && !maps.Equal(asked, kept) {
		c.Warnings = append(c.Warnings, "the secret id has the metadata of the login in use, not what was asked for: to choose it for one's own role takes sudo")
	}
	return kept
}
