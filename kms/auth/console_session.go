package auth

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// A console session is a child token with its parent's policies. It can do nothing that its parent
// cannot, so every token may open one unless a rule denies the path.
const (
	sessionIdleTTL = 30 * time.Minute
	// SessionMaxTTL limits a console session's lifetime, including renewals.
	SessionMaxTTL = 8 * time.Hour
	// maxSessions bounds the tokens that a caller without auth/token/create can add to the state.
	maxSessions = 32
)

var errNoSession = errs.Errorf(errs.BadRequest, "the caller is not a console session; use auth/token/renew-self or revoke-self for a token")

// OpenSession creates a console session for the caller's token. With own, that token ends with the
// session, however the session ends; the console asks for that after a login that it made itself.
//
// Errors: errs.BadRequest for a batch token, a token with a use limit, a session, a token that has
// too many sessions, or own with a token that is not from an external login.
func (s *Service) OpenSession(ctx context.Context, c *node.Call, own bool) (credential.Token, *wire.ConsoleSession, error) {
	op := node.Operation{Name: "sys/console/session/open", Need: policy.Update}
	// Without the lock, any number of concurrent requests would each see room for one more session.
	unlock, err := s.node.LockToWrite(ctx, c, op.Name, authstate.SessionPath+"/"+c.Token.ID(), op.Need)
	if err != nil {
		return credential.Token{}, nil, err
	}
	defer unlock()
	token := credential.NewToken(c.View.Cluster.TokenKey)
	var record authstate.Token
	_, err = s.node.Write(ctx, c, op, func(a *gate.Admission) (_ state.Command, err error) {
		if err := checkSessionParent(c, own); err != nil {
			return nil, err
		}
		if record, err = newTokenRecord(c, &TokenRequest{TTL: sessionIdleTTL, ExplicitMax: SessionMaxTTL}, nil, c.Token.Policies); err != nil {
			return nil, err
		}
		// With its parent's name, the session is the same caller in the audit log.
		record.Path, record.DisplayName, record.Meta = authstate.SessionPath, c.Token.DisplayName, map[string]string{authstate.SessionParent: c.Token.Accessor}
		record.Hash = token.Hash()
		record.Accessor = authstate.AccessorFor(record.Hash, random.Text(8))
		a.Record.Fields = map[string]string{"new_accessor": record.Accessor, "new_policies": strings.Join(record.Policies, ", ")}
		if own {
			record.Meta[authstate.SessionOwns], a.Record.Fields["own_token"] = "true", "true"
		}
		return &authstate.CreateToken{Token: record}, nil
	})
	if err == nil {
		err = s.node.ConfirmSecret(c, "session")
	}
	if err != nil {
		return credential.Token{}, nil, err
	}
	return token, sessionOf(c, &record), nil
}

func checkSessionParent(c *node.Call, own bool) error {
	switch {
	case c.UseConsumed:
		return errs.Errorf(errs.BadRequest, "a token with num_uses cannot open a console session, which would "+
			"bypass its limit; this request consumed one use")
	case c.Token.Batch() != nil:
		return errs.Errorf(errs.BadRequest, "a batch token cannot open a console session; use a service token")
	case c.Token.IsSession():
		return errs.Errorf(errs.BadRequest, "a console session cannot open another one; log in with a token")
	case own && !fromExternalLogin(c, c.Token):
		return errs.Errorf(errs.BadRequest, "own_token needs a token from a login by jwt, oidc, kubernetes or cert; leave it out, and revoke the token yourself")
	case c.View.Sessions(c.Token.Hash, c.Now()) >= maxSessions:
		return errs.Errorf(errs.BadRequest, "this token already has %d console sessions, which is the limit: log out of one, or wait until one has been idle for %d minutes",
			maxSessions, sessionIdleTTL/time.Minute)
	}
	return nil
}

// fromExternalLogin reports whether t, which may be nil, is named after an identity that somebody else vouches for.
func fromExternalLogin(c *node.Call, t *authstate.Token) bool {
	if t == nil {
		return false
	}
	m := t.LoginMount(c.View.Mounts())
	return m != nil && m.IsExternal()
}

// RenewSession restarts the idle time of the caller, which must be a console session.
func (s *Service) RenewSession(ctx context.Context, c *node.Call) (*wire.ConsoleSession, error) {
	result, err := s.node.Write(ctx, c, node.Operation{Name: "sys/console/session/renew", Need: policy.Update}, func(*gate.Admission) (state.Command, error) {
		if !c.Token.IsSession() {
			return nil, errNoSession
		}
		return s.renewal(ctx, c, c.Token, 0)
	})
	if err != nil {
		return nil, err
	}
	t, ok := result.(*authstate.Token)
	if !ok { // a repeated request, whose session has ended since
		return nil, errs.InvalidToken
	}
	return sessionOf(c, t), nil
}

// CloseSession revokes the caller, which must be a console session. Its parent stays valid, unless the
// session owns it. No rule can forbid this.
func (s *Service) CloseSession(ctx context.Context, c *node.Call) error {
	_, err := s.node.Write(ctx, c, node.Operation{Name: "sys/console/session/close", Need: policy.Delete}, func(*gate.Admission) (state.Command, error) {
		if !c.Token.IsSession() {
			return nil, errNoSession
		}
		return &authstate.RevokeToken{Hash: c.Token.Hash}, nil
	})
	return err
}

func sessionOf(c *node.Call, t *authstate.Token) *wire.ConsoleSession {
	end := t.Created + int64(min(SessionMaxTTL, LongestTTL(tokenMount(c))))
	for p := range ancestors(c, t) {
		if p.Expire != 0 {
			end = min(end, p.Expire)
		}
	}
	name := cmp.Or(t.Application, t.DisplayName)
	if fromExternalLogin(c, c.View.Token(t.Parent)) { // many people share an application
		name = t.DisplayName
	}
	return &wire.ConsoleSession{
		Keys:     grantedKeys(c, t.Policies),
		Accessor: t.Accessor, Name: name, Policies: t.Policies,
		IdleAt: time.Unix(0, min(t.Expire, end)).UTC(), EndsAt: time.Unix(0, end).UTC(),
	}
}
