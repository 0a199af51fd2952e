package auth

import (
	"context"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// login is what a request showed instead of a token: see AuthenticateApplication.
type login struct {
	_       [0]func()
	service *Service
	roleID  string
	secret  credential.SecretIDText
	removed *stored.SecretID // that went with its last use, which this request made; nil otherwise
}

// SpendUse spends a use of the secret id that a request showed, if they are limited.
func (l *login) SpendUse(c *node.Call) error {
	found, err := l.service.admitted(c, l.roleID, l.secret.Reveal())
	if err != nil {
		return err
	}
	if found.secret != nil && found.secret.Uses != 0 {
		rec := l.service.credentialRecord(c, found, "auth/approle/use")
		cmd := &state.UseSecretID{Role: found.role.Name, RoleID: found.role.RoleID, Hash: found.hash()}
		ctx, cancel := context.WithTimeout(context.Background(), replica.WriteTimeout)
		defer cancel()
		if err := l.service.spendCredentials(ctx, c, rec, found, cmd); err != nil {
			return err
		}
		if c.View.SecretID(found.role.Name, found.hash()) == nil {
			l.removed = found.secret
		}
	}
	return nil
}

// CallerIn implements node.Login. Errors: errs.InvalidCredentials,
// errs.ApplicationBlocked.
func (l *login) CallerIn(v *replica.View, c *node.Call) (*stored.Token, policy.Caller, error) {
	at := *c
	at.View = v
	if secret := l.removed; secret != nil {
		role := v.AppRoleByID(l.roleID)
		if role == nil || role.Name != secret.Role || role.Application != c.Caller.Application || outsideLimits(&at, role, secret) != "" {
			return nil, policy.Caller{}, errs.InvalidCredentials
		}
		if role.Application != "" {
			if err := access.CheckApplication(v, role.Application); err != nil {
				return nil, policy.Caller{}, err
			}
		}
		return loginCaller(&at, &credentials{role, secret})
	}
	found, err := l.service.admitted(&at, l.roleID, l.secret.Reveal())
	if err != nil {
		return nil, policy.Caller{}, err
	}
	return loginCaller(&at, found)
}

// loginCaller is who shows credentials that were found to be good. The token is nobody's,
// and nothing can be made with it: see Call.spent. Error: errs.InvalidCredentials.
func loginCaller(c *node.Call, found *credentials) (*stored.Token, policy.Caller, error) {
	role := found.role
	// What a token of the login would be bound to holds for the request.
	bound, accessor, expire := role.TokenCIDRs, "approle:"+role.Name, int64(0)
	if found.secret != nil {
		accessor, expire = found.secret.Accessor, found.secret.Expire
		if len(found.secret.TokenCIDRs) != 0 {
			bound = found.secret.TokenCIDRs
		}
	}
	if len(bound) != 0 && !access.AddressIn(bound, c.Remote) {
		return nil, policy.Caller{}, errs.InvalidCredentials
	}
	policies := role.LoginPolicies(c.View.Application(role.Application))
	caller := policy.Caller{
		Accessor: accessor, DisplayName: "approle", Application: role.Application, Policies: policies, Remote: c.Remote,
		ACL: access.PoliciesACL(c.View, policies),
	}
	return &stored.Token{Accessor: accessor, DisplayName: "approle", Policies: policies, Application: role.Application, Expire: expire}, caller, nil
}
