package node

import (
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// Who asks, and what they may do, is looked up three times: from the headers, before a
// byte of the body is read (Identify); when the request was read whole, which may take a
// minute (Reauthenticate); and when the answer is ready (Confirm). So what was taken away
// from a caller is taken away from its requests under way too.

// Identify finds the caller behind a token, from what a request's headers say.
// errs.InvalidToken covers missing, malformed, forged, unknown, expired, revoked and used
// up ones alike, and those from where they may not be used; errs.ApplicationBlocked a good
// one of a blocked application. It spends no use: see Reauthenticate.
func (n *Node) Identify(c *Call, token string) error {
	if c.Token != nil { // when the request was decided before
		return nil
	}
	t := access.LookupToken(c.View, token, c.Now())
	if t == nil {
		// A token without this cluster's MAC is on no node.
		if credential.ValidToken(c.View.Cluster.TokenKey, token) && n.NeedsLatest(c, errs.InvalidToken) {
			return errs.Stale(errs.InvalidToken)
		}
		return errs.InvalidToken
	}
	if len(t.BoundCIDRs) != 0 && !access.AddressIn(t.BoundCIDRs, c.Remote) {
		c.seen = t
		return errs.InvalidToken
	}
	c.Token, c.known, c.Caller = t, c.View, callerWith(c.View, t, c.Remote)
	if t.Application != "" {
		return access.CheckApplication(c.View, t.Application)
	}
	return nil
}

// Authenticate is Identify and Reauthenticate, for a request without a body.
func (n *Node) Authenticate(c *Call, token string) error {
	if err := n.Identify(c, token); err != nil {
		return err
	}
	return n.Reauthenticate(c)
}

// Reauthenticate moves a call to the newest state with its caller, as both are now. It is
// for when the request was read whole, and does nothing where nothing changed or expired.
// Of a token or secret id whose uses are limited it spends one, the first time for a
// request; then it waits for the cluster and has the errors of a write too, and *Limited.
// Other errors are those of Identify.
func (n *Node) Reauthenticate(c *Call) error {
	if c.Token == nil { // the node itself, or nobody
		return c.useErr
	}
	if c.known == nil || n.Replica.View() != c.known || c.expired() {
		v, err := n.newest(c)
		if err != nil {
			return err
		}
		t, caller, err := n.callerIn(v, c)
		if err != nil {
			return err
		}
		c.View, c.known, c.Token, c.Caller = v, v, t, caller
	}
	switch {
	case c.Counted:
		return nil
	case c.Login != nil:
		c.useErr = c.spendLogin()
	case c.Token.Uses != 0:
		c.useErr = n.countUse(c)
	}
	return c.useErr
}

// newest is the newest state that this node may answer from. Errors: errs.Sealed, also when
// the node was sealed and unsealed since the request began; errs.NoLease, errs.NoLeader.
func (n *Node) newest(c *Call) (*replica.View, error) {
	v := n.Replica.View()
	if v == nil || n.Replica.Sealing.Load() || n.Replica.ServingPeriod.Load() != c.serving {
		return nil, errs.Sealed
	}
	return n.Replica.LeasedView(v)
}

// expired reports whether the time of the caller is over. Nothing is written when it is, so
// the newest state may still be the one in which the caller was found.
func (c *Call) expired() bool {
	return !access.TokenAlive(c.known, c.Token, max(clock.Now().UnixNano(), c.known.Time))
}

// callerIn is the token of a call, and its caller, in another state. Errors:
// errs.InvalidToken, errs.ApplicationBlocked.
func (n *Node) callerIn(v *replica.View, c *Call) (*state.Token, policy.Caller, error) {
	if c.Login != nil {
		return c.Login.CallerIn(v, c)
	}
	at := *c
	at.View = v
	t := v.Token(c.Token.Hash)
	if c.Counted && (t != nil || v.Membership.Level < exhaustedLevel) {
		t = c.Token // as the use left it that this request spent
	}
	if t == nil || !access.TokenAlive(v, t, at.Now()) {
		return nil, policy.Caller{}, errs.InvalidToken
	}
	if t.Application != "" {
		if err := access.CheckApplication(v, t.Application); err != nil {
			return nil, policy.Caller{}, err
		}
	}
	return t, callerWith(v, t, c.Remote), nil
}

// exhaustedLevel is the feature level from which on a token stays in the state for a while
// after its last use. Below it nobody can tell that from a revocation.
const exhaustedLevel = 2

func callerWith(v *replica.View, t *state.Token, remote string) policy.Caller {
	return policy.Caller{
		Root: t.Root(), TokenID: t.ID(), Accessor: t.Accessor, DisplayName: t.DisplayName,
		Application: t.Application, Policies: t.Policies, Remote: remote, ACL: access.TokenACL(v, t),
	}
}

// Authority is the token that a command of this call stands on, and must still be there
// when the command is applied. nil: no token, as of a login.
//
// Below exhaustedLevel a token whose uses are counted goes with its last use, while other
// requests may have theirs before them: its parent, if it has one, stands for it. From then
// on it stays for a while, and what is written later is refused, as after a revocation.
func (c *Call) Authority() []byte {
	switch {
	case c.Token == nil:
		return nil
	case c.Counted && c.View.Membership.Level < exhaustedLevel:
		return c.Token.Parent
	}
	return c.Token.Hash
}

// Rights is the revision of the policies that allowed what the call asks for: see
// state.Numbered.
func (c *Call) Rights() uint64 {
	if c.Token == nil || c.known.Membership.Level < exhaustedLevel {
		return 0
	}
	return c.known.Rights(c.Token)
}

// Login stands for credentials that a request sent in place of a token.
type Login interface {
	// CallerIn checks the credentials in another view. The token is in no state.
	CallerIn(v *replica.View, c *Call) (*state.Token, policy.Caller, error)
	// SpendUse commits one use of the credentials, if their uses are limited.
	SpendUse(c *Call) error
}

// SetLogin makes the holder of verified credentials the caller. Its rate limits were checked.
func (c *Call) SetLogin(l Login, t *state.Token, caller policy.Caller) {
	c.Login, c.Token, c.known, c.Caller, c.RateChecked, c.RefusalFields = l, t, c.View, caller, true, nil
}

// spendLogin spends a use of the call's login. After an error the call is unauthenticated.
func (c *Call) spendLogin() error {
	if err := c.Login.SpendUse(c); err != nil {
		c.Token, c.Login, c.Caller = nil, nil, policy.Caller{}
		return err
	}
	c.Counted = true
	return nil
}

// LimitToken counts an authenticated request against the quotas of its token and of
// its application, once. Errors: *Limited.
func (n *Node) LimitToken(c *Call) error {
	if c.RateChecked {
		return nil
	}
	if err := n.RateLimit(c, c.Caller); err != nil {
		return err
	}
	c.RateChecked = true
	return nil
}
