package sys

import (
	"context"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// anyPolicyPath stands for the path of a policy that no rule names.
const anyPolicyPath = "sys/policies/acl/any-policy"

// checkAdminLogin looks for a login that can replace the root token. Policies can have any name, so it recognizes an
// administrator as someone who can write policies, and can therefore grant everything else.
func checkAdminLogin(ctx context.Context, v *replica.View) result {
	checked := map[string]bool{} // the sets of policies that don't make an administrator
	for _, m := range v.Mounts().All() {
		for _, role := range loginRoles(v, m) {
			if ctx.Err() != nil {
				return unknown("The request timed out before every role was checked.")
			}

			blocked := role.Application != "" && access.CheckApplication(v, role.Application) != nil
			policies := role.LoginPolicies(v.Application(role.Application))
			set := strings.Join(policies, "\x00")
			if blocked || checked[set] {
				continue
			}

			if canWritePolicies(v, policies) {
				return done("An administrator can log in with the role " + role.name + " at " + m.Name() + ".")
			}
			checked[set] = true
		}
	}
	return todo("Nobody can log in with a policy that manages Signet, such as admin.")
}

// loginRole is a role of any auth method.
type loginRole struct {
	*authstate.TokenSettings
	name string
}

// loginRoles returns the roles at a mount that accept logins.
func loginRoles(v *replica.View, m *mounts.Mount) []loginRole {
	var roles []loginRole
	switch {
	case m.Deleted != 0:
	case m.Type == mounts.AppRoleMount:
		for _, name := range v.AppRoleNames(m) {
			role := v.AppRole(m.RoleName(name))
			if role.NoSecretID || hasValidSecretID(v, role) {
				roles = append(roles, loginRole{&role.TokenSettings, name})
			}
		}
	case m.IsExternal():
		configured := v.ExternalConfig(m) != nil
		for _, role := range v.ExternalRoles(m) {
			canVerify := configured || role.Cert != nil // a certificate role contains its own CA
			if canVerify && !role.Closed {
				roles = append(roles, loginRole{&role.TokenSettings, role.ShortName()})
			}
		}
	}
	return roles
}

func hasValidSecretID(v *replica.View, role *authstate.AppRole) bool {
	now := clock.Now().UnixNano()
	valid := false
	v.SecretIDs(role.Name, func(id *authstate.SecretID) { valid = valid || !id.Expired(now) })
	return valid
}

func canWritePolicies(v *replica.View, names []string) bool {
	parsed, _, err := access.ParsePolicies(v.State, names)
	if err != nil {
		return false
	}

	caller := policy.Caller{HasToken: true, ACL: policy.Compile(parsed...)}
	return caller.Allow(anyPolicyPath, policy.Update)
}

// checkRootTokens leaves out console sessions, which expire with the token that opened them.
func checkRootTokens(v *replica.View) result {
	now := clock.Now().UnixNano()
	valid := v.CountTokens(func(t *authstate.Token) bool {
		return t.Root() && !t.IsSession() && !t.Exhausted() && access.TokenAlive(v, t, now)
	})

	const when = " once you have logged in as an administrator."
	switch valid {
	case 0:
		return done("No root token is valid.")
	case 1:
		return todo("A root token is still valid. Revoke it" + when)
	}
	return todo(fmt.Sprintf("There are still %d valid root tokens. Revoke them", valid) + when)
}
