package approle

import (
	"maps"

	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// secretIDMetadata returns the metadata for a new secret id of the given role. Normally that is the
// requested metadata.
//
// A JWT profile can copy this metadata into claims, so callers need sudo to choose it for their own
// role or application. Without sudo, the secret id inherits the metadata of the AppRole login from
// which the caller's token descends. If there was no such login, the metadata is empty.
func secretIDMetadata(c *node.Call, r *authstate.AppRole, requested map[string]string) map[string]string {
	login := c.Token
	for login != nil && !login.FromLogin() {
		login = c.View.Token(login.Parent)
	}
	own := r.Application != "" && r.Application == c.Token.Application ||
		login != nil && login.Path == mountOf(c, r).LoginPath() && login.Meta[authstate.LoginRole] == shortName(r)
	if !own || c.Caller.Allow(c.Path, policy.Sudo) {
		return maps.Clone(requested)
	}
	kept := map[string]string{}
	if login != nil {
		maps.Copy(kept, login.Meta)
		delete(kept, "role_name") // each login adds role_name itself
	}
	if len(requested) > 0 && !maps.Equal(requested, kept) {
		c.Warn("the secret ID inherits the metadata of the current login: choosing metadata for your own role needs sudo")
	}
	return kept
}
