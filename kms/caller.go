package kms

import (
	"github.com/signet-kms/signet/kms/clock"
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
	t := lookupToken(c.view, token, c.now())
	if t == nil {
		// A token without this cluster's MAC is on no node.
		if validToken(c.view.Cluster.TokenKey, token) && s.doubts(c, ErrInvalidToken) {
			return stale(ErrInvalidToken)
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
	if c.known == nil || s.currentView() != c.known || c.expired() {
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
		c.useErr = c.spendLogin()
	case c.token.Uses != 0:
		c.useErr = s.count(c)
	}
	return c.useErr
}

// newest is the newest state that this node may answer from. Errors: ErrSealed, also when
// the node was sealed and unsealed since the request began; ErrNoLease, ErrNoLeader.
func (s *Service) newest(c *Call) (*view, error) {
	v := s.currentView()
	if v == nil || s.sealing.Load() || s.serving.Load() != c.serving {
		return nil, ErrSealed
	}
	return s.asNewAsItsLease(v)
}

// expired reports whether the time of the caller is over. Nothing is written when it is, so
// the newest state may still be the one in which the caller was found.
func (c *Call) expired() bool {
	return !alive(c.known, c.token, max(clock.Now().UnixNano(), c.known.Time))
}

// callerIn is the token of a call, and its caller, in another state. Errors:
// ErrInvalidToken, ErrApplicationBlocked.
func (s *Service) callerIn(v *view, c *Call) (*state.Token, policy.Caller, error) {
	if c.login != nil {
		return c.login.CallerIn(v, c)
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
		Application: t.Application, Policies: t.Policies, Remote: remote, ACL: tokenACL(v, t),
	}
}

// lookupToken finds a live token. Only what carries this cluster's MAC is looked
// up, so a forged token costs one MAC and no search; a development cluster also
// knows tokens that were chosen by hand. With now 0 it finds expired ones too.
func lookupToken(v *view, token string, now int64) *state.Token {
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

// Login stands for credentials that a request sent in place of a token.
type Login interface {
	// CallerIn checks the credentials in another view. The token is in no state.
	CallerIn(v *view, c *Call) (*state.Token, policy.Caller, error)
	// SpendUse commits one use of the credentials, if their uses are limited.
	SpendUse(c *Call) error
}

// SetLogin makes the holder of verified credentials the caller. Its rate limits were checked.
func (c *Call) SetLogin(l Login, t *state.Token, caller policy.Caller) {
	c.login, c.token, c.known, c.Caller, c.limited, c.refused = l, t, c.view, caller, true, nil
}

// spendLogin spends a use of the call's login. After an error the call is unauthenticated.
func (c *Call) spendLogin() error {
	if err := c.login.SpendUse(c); err != nil {
		c.token, c.login, c.Caller = nil, nil, policy.Caller{}
		return err
	}
	c.counted = true
	return nil
}
