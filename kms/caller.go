package kms

import (
	"context"

	"github.com/signet-kms/signet/internal/wall"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// Who asks, and what they may do, is looked up three times: from the headers, before a
// byte of the body is read (Identify); when the request was read whole, which may take a
// minute (Reauthenticate); and when the answer is ready (Confirm). So what was taken away
// from a caller is taken away from its requests under way too.

// Identify finds the caller behind a token, from what a request's headers say.
// ErrInvalidToken covers missing, malformed, forged, unknown, expired, revoked and used
// up ones alike, and those from where they may not be used; ErrApplicationBlocked a good
// one of a blocked application. It spends no use: see Reauthenticate.
func (s *Service) Identify(c *Call, token string) error {
	if c.token != nil { // when the request was decided before
		return nil
	}
	t := s.lookupToken(c.view, token, c.now())
	if t == nil {
		// A token without this cluster's MAC is on no node.
		if validToken(c.view.Cluster.TokenKey, token) && s.doubts(c, ErrInvalidToken) {
			return &doubt{ErrInvalidToken}
		}
		return ErrInvalidToken
	}
	if len(t.BoundCIDRs) != 0 && !within(t.BoundCIDRs, c.Remote) {
		c.seen = t
		return ErrInvalidToken
	}
	c.token, c.known, c.Caller = t, c.view, callerWith(c.view, t, c.Remote)
	if t.Application != "" {
		return c.view.notBlocked(t.Application)
	}
	return nil
}

// Authenticate is Identify and Reauthenticate, for a request without a body.
func (s *Service) Authenticate(c *Call, token string) error {
	if err := s.Identify(c, token); err != nil {
		return err
	}
	return s.Reauthenticate(c)
}

// Reauthenticate moves a call to the newest state with its caller, as both are now. It is
// for when the request was read whole, and does nothing where nothing changed or expired.
// Of a token or secret id whose uses are limited it spends one, the first time for a
// request; then it waits for the cluster and has the errors of a write too, and *Limited.
// Other errors are those of Identify.
func (s *Service) Reauthenticate(c *Call) error {
	if c.token == nil { // the node itself, or nobody
		return c.useErr
	}
	if c.known == nil || s.view.Load() != c.known || c.expired() {
		v, err := s.newest(c)
		if err != nil {
			return err
		}
		t, caller, err := s.callerIn(v, c)
		if err != nil {
			return err
		}
		c.view, c.known, c.token, c.Caller = v, v, t, caller
	}
	switch {
	case c.counted:
		return nil
	case c.login != nil:
		c.useErr = s.countLogin(c)
	case c.token.Uses != 0:
		c.useErr = s.count(c)
	}
	return c.useErr
}

// newest is the newest state that this node may answer from. Errors: ErrSealed, also when
// the node was sealed and unsealed since the request began; ErrNoLease, ErrNoLeader.
func (s *Service) newest(c *Call) (*view, error) {
	v := s.view.Load()
	if v == nil || s.sealing.Load() || s.serving.Load() != c.serving {
		return nil, ErrSealed
	}
	return s.asNewAsItsLease(v)
}

// expired reports whether the time of the caller is over. Nothing is written when it is, so
// the newest state may still be the one in which the caller was found.
func (c *Call) expired() bool {
	return !alive(c.known, c.token, max(wall.Now().UnixNano(), c.known.Time))
}

// callerIn is the token of a call, and its caller, in another state. Errors:
// ErrInvalidToken, ErrApplicationBlocked.
func (s *Service) callerIn(v *view, c *Call) (*state.Token, policy.Caller, error) {
	if c.login != nil {
		return s.loginIn(v, c)
	}
	at := *c
	at.view = v
	t := v.Token(c.token.Hash)
	if c.counted && (t != nil || v.Membership.Level < exhaustedLevel) {
		t = c.token // as the use left it that this request spent
	}
	if t == nil || !alive(v, t, at.now()) {
		return nil, policy.Caller{}, ErrInvalidToken
	}
	if t.Application != "" {
		if err := v.notBlocked(t.Application); err != nil {
			return nil, policy.Caller{}, err
		}
	}
	return t, callerWith(v, t, c.Remote), nil
}

// exhaustedLevel is the feature level from which on a token stays in the state for a while
// after its last use. Below it nobody can tell that from a revocation.
const exhaustedLevel = 2

func callerWith(v *view, t *state.Token, remote string) policy.Caller {
	return policy.Caller{
		Root: t.Root(), TokenID: t.ID(), Accessor: t.Accessor, DisplayName: t.DisplayName,
		Application: t.Application, Policies: t.Policies, Remote: remote, ACL: v.acls.get(v.State, t),
	}
}

// lookupToken finds a live token. Only what carries this cluster's MAC is looked
// up, so a forged token costs one MAC and no search; a development cluster also
// knows tokens that were chosen by hand. With now 0 it finds expired ones too.
func (s *Service) lookupToken(v *view, token string, now int64) *state.Token {
	if !validToken(v.Cluster.TokenKey, token) && !v.Cluster.Dev {
		return nil
	}
	hash := tokenHash(token)
	t := v.Token(hash[:])
	if t == nil || now != 0 && t.Exhausted() || !alive(v, t, now) {
		return nil
	}
	return t
}

// alive reports whether a token and those above it are there and not expired. A child is
// worth no more than its parents, which may have expired and not be removed yet.
func alive(v *view, t *state.Token, now int64) bool {
	for ; t != nil; t = v.Token(t.Parent) {
		if t.Expire != 0 && now >= t.Expire {
			return false
		}
		if len(t.Parent) == 0 {
			return true
		}
	}
	return false
}

// authority is the token that a command of this call stands on, and must still be there
// when the command is applied. nil: no token, as of a login.
//
// Below exhaustedLevel a token whose uses are counted goes with its last use, while other
// requests may have theirs before them: its parent, if it has one, stands for it. From then
// on it stays for a while, and what is written later is refused, as after a revocation.
func (c *Call) authority() []byte {
	switch {
	case c.token == nil:
		return nil
	case c.counted && c.view.Membership.Level < exhaustedLevel:
		return c.token.Parent
	}
	return c.token.Hash
}

// rights is the revision of the policies that allowed what the call asks for: see
// state.Numbered.
func (c *Call) rights() uint64 {
	if c.token == nil || c.known.Membership.Level < exhaustedLevel {
		return 0
	}
	return c.known.Rights(c.token)
}

// login is what a request showed instead of a token: see AuthenticateApplication.
type login struct {
	_       [0]func()
	roleID  string
	secret  SecretIDText
	removed *state.SecretID // that went with its last use, which this request made; nil otherwise
}

// countLogin spends a use of the secret id that a request showed, if they are limited.
func (s *Service) countLogin(c *Call) (err error) {
	defer func() {
		if err != nil { // nobody, as far as this request goes
			c.token, c.login, c.Caller = nil, nil, policy.Caller{}
		}
	}()
	found, err := s.admitted(c, c.login.roleID, c.login.secret.Reveal())
	if err != nil {
		return err
	}
	if found.secret != nil && found.secret.Uses != 0 {
		rec := s.credentialRecord(c, found, "auth/approle/use")
		cmd := &state.UseSecretID{Role: found.role.Name, RoleID: found.role.RoleID, Hash: found.hash()}
		ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
		defer cancel()
		if err := s.spendCredentials(ctx, c, rec, found, cmd); err != nil {
			return err
		}
		if c.view.SecretID(found.role.Name, found.hash()) == nil {
			c.login.removed = found.secret
		}
	}
	c.counted = true
	return nil
}

// loginIn is callerIn for a request without a token. Errors: ErrInvalidCredentials,
// ErrApplicationBlocked.
func (s *Service) loginIn(v *view, c *Call) (*state.Token, policy.Caller, error) {
	at := *c
	at.view = v
	if secret := c.login.removed; secret != nil {
		role := v.AppRoleByID(c.login.roleID)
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
	found, err := s.admitted(&at, c.login.roleID, c.login.secret.Reveal())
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
		ACL: c.view.acls.of(c.view.State, policies),
	}
	return &state.Token{Accessor: accessor, DisplayName: "approle", Policies: policies, Application: role.Application, Expire: expire}, caller, nil
}
