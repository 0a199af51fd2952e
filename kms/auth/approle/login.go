package approle

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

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
		err = withMistake(err, req.RoleID.Value, req.SecretID.Reveal())
	}
	return token, info, err
}

// withMistake adds what is wrong with the form of the credentials, if anything, to errs.InvalidCredentials.
func withMistake(err error, roleID, secretID string) error {
	if mistake := describeMistake(strings.TrimSpace(roleID), strings.TrimSpace(secretID)); mistake != "" {
		err = errs.Errorf(errs.InvalidCredentials, "%v; %s", errs.InvalidCredentials, mistake)
	}
	if roleID == "" { // probably a login for another auth method
		err = errs.InField("role_id", err)
	}
	return err
}

// describeMistake says what is wrong with the form of a login's credentials, or returns "". It does not see
// the state, so it cannot tell a client what exists.
func describeMistake(roleID, secretID string) string {
	roleFlaw := credential.Misplaced(roleID, credential.FormUUID)
	secretFlaw := credential.Misplaced(secretID, credential.FormSecretID)
	secretHasOtherForm := secretID != "" && !credential.HasForm(secretID, credential.FormSecretID)

	switch {
	case roleID == "":
		return "role_id is missing"
	case credential.HasForm(roleID, credential.FormSecretID) && secretHasOtherForm:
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
		Spends:       f.hasUseLimit(),
		Unchanged:    func(latest *state.State) error { return f.confirmUnchanged(latest, c.Now()) },
		BeforeCommit: func(latest *state.State) error { return f.confirmAddress(latest, c.Remote) },
		AfterCommit: func(result any, fields map[string]string) {
			if after, ok := result.(*authstate.SecretID); ok && f.hasUseLimit() {
				fields["uses_left"] = fmt.Sprint(after.Uses)
			}
		},
	}

	l.Role.TokenCIDRs = f.tokenCIDRs()
	if f.secret != nil {
		l.Meta = f.secret.Metadata
		l.Fields = map[string]string{"secret_id_accessor": f.secret.Accessor}
	}
	return l
}
