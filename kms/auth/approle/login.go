package approle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// credentials holds the records for a verified role id and secret id.
type credentials struct {
	role   *authstate.AppRole
	secret *authstate.SecretID // nil if the role requires no secret id
}

// checkCredentials verifies an unauthenticated client's role id and secret id. On failure it
// returns nil and the cause, which goes to the audit log but never to the client. It does the same
// work for known and unknown role ids, so that timing does not reveal which exist. Unless at is
// nil, the role must belong to that mount.
func checkCredentials(c *node.Call, at *mounts.Mount, roleID, secretID string) (*credentials, string) {
	roleID = strings.TrimSpace(roleID)
	text := credential.SecretIDFrom(secretID)
	key := c.View.Cluster.TokenKey
	if len(roleID) > credential.MaxRoleID || len(text.Reveal()) > credential.MaxCustomSecret {
		return nil, "form"
	}
	role := cmp.Or(c.View.AppRoleByID(roleID), c.View.AppRoleByID(savedtext.Secret(roleID))) // a custom role id may have quotes of its own
	known := role != nil && (at == nil || mountOf(c, role).UUID == at.UUID)
	if !known {
		role = &authstate.AppRole{} // continue with a dummy role, so that timing does not reveal whether the role id exists
	}
	secret := c.View.SecretID(role.Name, text.Hash(key, role.Name))
	formed := credential.WellFormed(key, text.Reveal())
	allowed := mayLogInTo(c, role)
	if !known {
		return nil, "role_id"
	}
	c.RefusalFields, c.RefusedApplication = map[string]string{"role": c.View.Mounts().RoleLabel(role.Name)}, role.Application
	if role.NoSecretID {
		if !allowed {
			return nil, "address"
		}
		return &credentials{role, nil}, ""
	}
	if !formed || secret == nil {
		return nil, "secret_id"
	}
	c.RefusalFields["secret_id_accessor"] = secret.Accessor
	if cause := violatedLimit(c, role, secret); cause != "" {
		return nil, cause
	}
	return &credentials{role, secret}, ""
}

// mayLogInTo reports whether a role accepts logins from the caller's address.
func mayLogInTo(c *node.Call, role *authstate.AppRole) bool {
	return len(role.SecretCIDRs) == 0 || access.AddressIn(role.SecretCIDRs, c.Remote)
}

// violatedLimit checks a secret id's expiry and address restrictions. It returns the name of the
// first check that fails, or "" if all pass.
func violatedLimit(c *node.Call, role *authstate.AppRole, secret *authstate.SecretID) string {
	switch {
	case secret.Expired(c.Now()):
		return "expired"
	case !mayLogInTo(c, role) || len(secret.CIDRs) != 0 && !access.AddressIn(secret.CIDRs, c.Remote):
		return "address"
	case !authstate.BoundsInside(secret.TokenCIDRs, role.TokenCIDRs):
		return "token_bound_cidrs" // the role's address list was tightened after the secret id was created
	}
	return ""
}

// verify is checkCredentials, but notes the cause of a failure for the audit log.
// Error: errs.InvalidCredentials.
func verify(c *node.Call, at *mounts.Mount, roleID, secretID string) (*credentials, error) {
	found, cause := checkCredentials(c, at, roleID, secretID)
	if found == nil {
		if c.RefusalFields == nil {
			c.RefusalFields = map[string]string{}
		}
		c.RefusalFields["cause"] = cause
		return nil, errs.InvalidCredentials
	}
	return found, nil
}

// hash returns the secret id's hash, or nil if the role requires no secret id.
func (f *credentials) hash() []byte {
	if f.secret == nil {
		return nil
	}
	return f.secret.Hash
}

// Login exchanges AppRole credentials for a token. The secret id is needed only if the role
// requires one. Consuming a use of the secret id and creating the token are one atomic write, so n
// uses allow exactly n logins.
//
// All invalid credentials give errs.InvalidCredentials, whose text depends only on the form of what
// was sent. [auth.Service.Login] lists the other errors.
func (s *Service) Login(ctx context.Context, c *node.Call, req wire.LoginRequest) (credential.Token, auth.TokenInfo, error) {
	token, info, err := s.auth.Login(ctx, c, s, mountPath(c), func(m *mounts.Mount) (*auth.Login, error) {
		found, err := verify(c, m, req.RoleID.Value, req.SecretID.Reveal())
		if err != nil {
			return nil, err
		}
		if found.secret == nil && req.SecretID.Reveal() != "" {
			c.Warn("secret_id was not checked: the role's bind_secret_id is false")
		}
		return found.login(c), nil
	})
	if errors.Is(err, errs.InvalidCredentials) && !errs.IsStale(err) {
		if mistake := describeMistake(strings.TrimSpace(req.RoleID.Value), strings.TrimSpace(req.SecretID.Reveal())); mistake != "" {
			err = errs.Errorf(errs.InvalidCredentials, "%v; %s", errs.InvalidCredentials, mistake)
		}
		if req.RoleID.Value == "" { // probably a login for another auth method
			err = errs.InField("role_id", err)
		}
	}
	return token, info, err
}

// describeMistake says what is wrong with the form of a login's credentials, or returns "". It does not see
// the state, so it cannot tell a client what exists.
func describeMistake(roleID, secretID string) string {
	roleFlaw, secretFlaw := credential.Misplaced(roleID, credential.FormUUID), credential.Misplaced(secretID, credential.FormSecretID)
	switch {
	case roleID == "":
		return "role_id is missing"
	case credential.HasForm(roleID, credential.FormSecretID) && secretID != "" && !credential.HasForm(secretID, credential.FormSecretID):
		return "role_id and secret_id seem to be swapped: role_id contains a secret ID"
	case roleFlaw != "":
		return "role_id " + roleFlaw
	case secretFlaw != "":
		return "secret_id " + secretFlaw
	case !credential.HasForm(roleID, credential.FormUUID):
		return "role_id is not a UUID; if you sent the role's name, get its ID with signet approle role-id ROLE"
	case secretID == "":
		return "no secret_id was sent, which a role requires unless its bind_secret_id is false"
	}
	return ""
}

// login describes the credentials to package auth.
func (f *credentials) login(c *node.Call) *auth.Login {
	role := f.role
	l := &auth.Login{
		Role: auth.Role{Name: role.Name, TokenSettings: role.TokenSettings},
		Command: func(t authstate.Token, batch bool) state.Command {
			if batch {
				return &authstate.LoginBatch{Role: role.Name, RoleID: role.RoleID, Hash: f.hash(), Token: t}
			}
			return &authstate.LoginAppRole{Role: role.Name, RoleID: role.RoleID, Hash: f.hash(), Token: t}
		},
		Unchanged: func(latest *state.State) error {
			secret := latest.SecretID(role.Name, f.hash())
			if secret != f.secret || secret != nil && secret.Expired(max(c.Now(), latest.Time)) {
				return errs.InvalidCredentials
			}
			if latest.AppRole(role.Name) != role {
				return errs.ChangedMeanwhile("role", role.Name)
			}
			return nil
		},
		// The role may have changed while the login waited for the audit log. The state machine
		// rechecks everything else, but does not see the address.
		BeforeCommit: func(latest *state.State) error {
			if r := latest.AppRole(role.Name); r != nil && !mayLogInTo(c, r) {
				return errs.InvalidCredentials
			}
			return nil
		},
		AfterCommit: func(result any, fields map[string]string) {
			if after, ok := result.(*authstate.SecretID); ok && f.secret.Uses != 0 {
				fields["uses_left"] = fmt.Sprint(after.Uses)
			}
		},
	}
	if secret := f.secret; secret != nil {
		l.Meta, l.Fields, l.Spends = secret.Metadata, map[string]string{"secret_id_accessor": secret.Accessor}, secret.Uses != 0
		if len(secret.TokenCIDRs) != 0 {
			l.Role.TokenCIDRs = secret.TokenCIDRs
		}
	}
	return l
}
