package approle

import (
	"cmp"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// credentials holds the records for a verified role ID and secret ID.
type credentials struct {
	role   *authstate.AppRole
	secret *authstate.SecretID // nil if the role requires no secret ID
}

// verify is checkCredentials, but notes the cause of a failure for the audit log. Error: errs.InvalidCredentials.
func verify(c *node.Call, at *mounts.Mount, roleID, secretID string) (*credentials, error) {
	found, cause := checkCredentials(c, at, roleID, secretID)
	if found != nil {
		return found, nil
	}

	if c.RefusalFields == nil {
		c.RefusalFields = map[string]string{}
	}
	c.RefusalFields["cause"] = cause
	return nil, errs.InvalidCredentials
}

// checkCredentials verifies an unauthenticated client's role ID and secret ID, which take the place of a token
// (invariant 2: nothing happens without a policy check). On failure it returns nil and the cause, which goes to the
// audit log but never to the client. Unless at is nil, the role must belong to that mount.
func checkCredentials(c *node.Call, at *mounts.Mount, roleID, secretID string) (*credentials, string) {
	roleID = strings.TrimSpace(roleID)
	text := credential.SecretIDFrom(secretID)
	if len(roleID) > credential.MaxRoleID || len(text.Reveal()) > credential.MaxCustomSecret {
		return nil, "form"
	}

	// Do all of the work before any decision, so that timing doesn't reveal whether the role ID exists.
	key := c.View.Cluster.TokenKey
	role, known := roleOrDummy(c, at, roleID)
	secret := c.View.SecretID(role.Name, text.Hash(key, role.Name))
	wellFormed := credential.WellFormed(key, text.Reveal())
	addressAllowed := auth.AddressAllowed(role.SecretCIDRs, c.Remote)
	if !known {
		return nil, "role_id"
	}

	c.RefusalFields = map[string]string{"role": c.View.Mounts().RoleLabel(role.Name)}
	c.RefusedApplication = role.Application
	if role.NoSecretID {
		if !addressAllowed {
			return nil, "address"
		}
		return &credentials{role: role}, ""
	}
	if !wellFormed || secret == nil {
		return nil, "secret_id"
	}

	c.RefusalFields["secret_id_accessor"] = secret.Accessor
	if cause := violatedLimit(role, secret, c.Remote, c.Now()); cause != "" {
		return nil, cause
	}
	return &credentials{role: role, secret: secret}, ""
}

// roleOrDummy returns the role with the given ID, or an empty role if the mount has none. A nil mount stands for all.
func roleOrDummy(c *node.Call, at *mounts.Mount, roleID string) (role *authstate.AppRole, known bool) {
	// The exact text comes first, because a custom role ID may have quotes of its own.
	role = cmp.Or(c.View.AppRoleByID(roleID), c.View.AppRoleByID(savedtext.Secret(roleID)))

	atOtherMount := role != nil && at != nil && mountOf(c, role).UUID != at.UUID
	if role == nil || atOtherMount {
		return &authstate.AppRole{}, false
	}
	return role, true
}

// violatedLimit checks a secret ID's expiry and address restrictions. It returns the name of the first check that
// fails, or "" if all pass. now is in Unix nanoseconds.
func violatedLimit(role *authstate.AppRole, secret *authstate.SecretID, remote string, now int64) string {
	switch {
	case secret.Expired(now):
		return "expired"
	case !auth.AddressAllowed(role.SecretCIDRs, remote), !auth.AddressAllowed(secret.CIDRs, remote):
		return "address"
	case !authstate.BoundsInside(secret.TokenCIDRs, role.TokenCIDRs):
		return "token_bound_cidrs" // the role's address list was tightened after the secret ID was created
	}
	return ""
}

// hash returns the secret ID's hash, or nil if the role requires no secret ID.
func (f *credentials) hash() []byte {
	if f.secret == nil {
		return nil
	}
	return f.secret.Hash
}

// hasUseLimit reports whether using the credentials consumes a use of the secret ID.
func (f *credentials) hasUseLimit() bool { return f.secret != nil && f.secret.Uses != 0 }

// tokenCIDRs returns the addresses from which a token for these credentials may be used. The secret ID's list replaces
// the role's, and violatedLimit has checked that it isn't wider.
func (f *credentials) tokenCIDRs() []string {
	if f.secret != nil && len(f.secret.TokenCIDRs) != 0 {
		return f.secret.TokenCIDRs
	}
	return f.role.TokenCIDRs
}

// confirmUnchanged checks that the latest state still has the very records that were verified (invariant 7: access is
// checked again at the end of a request). now is in Unix nanoseconds.
func (f *credentials) confirmUnchanged(latest *state.State, now int64) error {
	secret := latest.SecretID(f.role.Name, f.hash())
	expired := secret != nil && secret.Expired(max(now, latest.Time))
	if secret != f.secret || expired {
		return errs.InvalidCredentials
	}

	if latest.AppRole(f.role.Name) != f.role {
		return errs.ChangedMeanwhile("role", f.role.Name)
	}
	return nil
}

// confirmAddress checks that the role still allows the client's address (invariant 7: access is checked again at the
// end of a request). The role may have changed while the login waited for the audit log. The state machine checks
// everything else again, including that the role exists, but it doesn't see the address.
func (f *credentials) confirmAddress(latest *state.State, remote string) error {
	role := latest.AppRole(f.role.Name)
	if role != nil && !auth.AddressAllowed(role.SecretCIDRs, remote) {
		return errs.InvalidCredentials
	}
	return nil
}
