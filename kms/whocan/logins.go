package whocan

import (
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// login is a role of an auth method.
type login struct {
	mount    *mounts.Mount
	name     string
	settings *authstate.TokenSettings
	policies []string // those of a new token
	closed   bool

	// ways returns the requests whose callers can log in to the role. It is called only for roles that have access.
	ways  func() []way
	reach operationSet // what the role's tokens can do, directly or with the credentials that they can get
}

// way is a request that gives its caller a credential.
type way struct {
	request
	via string // the path that a result shows, which stands for all forms of the request
}

func wayAt(path string, need policy.Capability) way {
	return way{request: request{path: path, need: need}, via: path}
}

// createsTokens reports whether the role's tokens are of a kind that can create other tokens.
func (l *login) createsTokens() bool {
	return l.settings.Uses == 0 && !l.settings.YieldsBatch(l.mount)
}

// loginsAt returns the roles of a mount. It returns nothing for a mount without logins.
func loginsAt(s *state.State, m *mounts.Mount, signers *signers) (all []*login) {
	add := func(name string, settings *authstate.TokenSettings, closed bool, ways func() []way) {
		all = append(all, &login{
			mount:    m,
			name:     name,
			settings: settings,
			policies: settings.LoginPolicies(s.Application(settings.Application)),
			closed:   closed,
			ways:     ways,
		})
	}

	switch {
	case m.Deleted != 0:
	case m.Type == mounts.AppRoleMount:
		for _, name := range s.AppRoleNames(m) {
			role := s.AppRole(m.RoleName(name))
			add(name, &role.TokenSettings, false, func() []way { return appRoleWays(m.Path+"role/"+name, role) })
		}
	case m.IsExternal():
		for _, role := range s.ExternalRoles(m) {
			add(role.ShortName(), &role.TokenSettings, role.Closed, func() []way { return signers.waysTo(m, role) })
		}
	}
	return all
}

// appRoleWays returns the requests that yield the credential of the AppRole at path. A role ID is that credential only
// if the role needs no secret ID. Otherwise it isn't a secret, so every caller is assumed to know it.
func appRoleWays(path string, role *authstate.AppRole) []way {
	if role.NoSecretID {
		return []way{wayAt(path+"/role-id", policy.Read), wayAt(path+"/role-id", policy.Update)}
	}
	return []way{wayAt(path+"/secret-id", policy.Update), wayAt(path+"/custom-secret-id", policy.Update)}
}
