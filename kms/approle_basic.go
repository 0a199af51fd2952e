package kms

import (
	"context"

	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// login is what a request showed instead of a token: see AuthenticateApplication.
type login struct {
	_       [0]func()
	service *Service
	roleID  string
	secret  SecretIDText
	removed *state.SecretID // that went with its last use, which this request made; nil otherwise
}

// SpendUse spends a use of the secret id that a request showed, if they are limited.
func (l *login) SpendUse(c *Call) error {
	found, err := l.service.admitted(c, l.roleID, l.secret.Reveal())
	if err != nil {
		return err
	}
	if found.secret != nil && found.secret.Uses != 0 {
		rec := l.service.credentialRecord(c, found, "auth/approle/use")
		cmd := &state.UseSecretID{Role: found.role.Name, RoleID: found.role.RoleID, Hash: found.hash()}
		ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
		defer cancel()
		if err := l.service.spendCredentials(ctx, c, rec, found, cmd); err != nil {
			return err
		}
		if c.view.SecretID(found.role.Name, found.hash()) == nil {
			l.removed = found.secret
		}
	}
	return nil
}

// CallerIn implements node.Login. Errors: ErrInvalidCredentials,
// ErrApplicationBlocked.
func (l *login) CallerIn(v *view, c *Call) (*state.Token, policy.Caller, error) {
	at := *c
	at.view = v
	if secret := l.removed; secret != nil {
		role := v.AppRoleByID(l.roleID)
		if role == nil || role.Name != secret.Role || role.Application != c.Caller.Application || at.outsideLimits(role, secret) != "" {
			return nil, policy.Caller{}, ErrInvalidCredentials
		}
		if role.Application != "" {
			if err := v.notBlocked(role.Application); err != nil {
				return nil, policy.Caller{}, err
			}
		}
		return at.loginCaller(&credentials{role, secret})
	}
	found, err := l.service.admitted(&at, l.roleID, l.secret.Reveal())
	if err != nil {
		return nil, policy.Caller{}, err
	}
	return at.loginCaller(found)
}

// loginCaller is who shows credentials that were found to be good. The token is nobody's,
// and nothing can be made with it: see Call.spent. Error: ErrInvalidCredentials.
func (c *Call) loginCaller(found *credentials) (*state.Token, policy.Caller, error) {
	role := found.role
	// What a token of the login would be bound to holds for the request.
	bound, accessor, expire := role.TokenCIDRs, "approle:"+role.Name, int64(0)
	if found.secret != nil {
		accessor, expire = found.secret.Accessor, found.secret.Expire
		if len(found.secret.TokenCIDRs) != 0 {
			bound = found.secret.TokenCIDRs
		}
	}
	if len(bound) != 0 && !within(bound, c.Remote) {
		return nil, policy.Caller{}, ErrInvalidCredentials
	}
	policies := role.LoginPolicies(c.view.Application(role.Application))
	caller := policy.Caller{
		Accessor: accessor, DisplayName: "approle", Application: role.Application, Policies: policies, Remote: c.Remote,
		ACL: policiesACL(c.view, policies),
	}
	return &state.Token{Accessor: accessor, DisplayName: "approle", Policies: policies, Application: role.Application, Expire: expire}, caller, nil
}
