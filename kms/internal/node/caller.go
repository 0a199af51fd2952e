package node

import (
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// exhaustedLevel is the first cluster feature level that keeps a limited-use token for a while
// after its uses run out. Lower levels delete an exhausted token at once, so it looks the same as a
// revoked token.
const exhaustedLevel = 2

// Login holds credentials that a request sent in place of a token.
type Login interface {
	// CallerIn checks the credentials against the state in v. It returns a stand-in token for this
	// request, which is never stored.
	CallerIn(v *replica.View, c *Call) (*authstate.Token, policy.Caller, error)
	// SpendUse commits one use of the credentials, if their uses are limited.
	SpendUse(c *Call) error
}

// The caller and its rights are checked three times: from the headers, before the body is read
// (Identify); after the body is read, which may take a minute (Reauthenticate); and when the
// response is ready (Confirm). A revocation therefore also affects requests in progress.

// Identify sets the caller from a token, without consuming one of the token's uses.
//
// It returns errs.InvalidToken if the token is missing, malformed, forged, unknown, expired,
// revoked, exhausted or sent from a disallowed address, and errs.ApplicationBlocked for a valid
// token of a blocked application.
func (n *Node) Identify(c *Call, token string) error {
	if c.Token != nil { // this is a retry, and BeginAt copied the token from the previous attempt
		return nil
	}
	sealed := credential.SealedBatch(c.View.Cluster.TokenKey, token)
	t, err := n.openToken(c, token, sealed, c.Now())
	if err != nil {
		return err
	}
	if t == nil {
		// The token, or the parent or key of a batch token, may be so new that this node has not
		// applied it yet, so ask for a retry on the latest state. A token with an invalid MAC was
		// never issued and gets no retry.
		if credential.ValidToken(c.View.Cluster.TokenKey, token) && n.NeedsLatest(c, errs.InvalidToken) {
			return errs.Stale(errs.InvalidToken)
		}
		if cause := credential.Misplaced(token, credential.FormToken); cause != "" {
			return errs.Errorf(errs.InvalidToken, "%v; the client token %s", errs.InvalidToken, cause)
		}
		return errs.InvalidToken
	}
	if len(t.BoundCIDRs) != 0 && !access.AddressIn(t.BoundCIDRs, c.Remote) {
		c.refusedToken, c.RefusalFields = t, map[string]string{"cause": "address"}
		return errs.InvalidToken
	}
	c.Token, c.sealedBatch, c.authView, c.Caller = t, sealed, c.View, callerWith(c.View, t, c.Remote)
	if n.lacksPolicy(c) {
		return n.recheckCaller(c)
	}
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

// Reauthenticate moves the call to the latest view and checks the caller again. Call it once the
// body is read. The check is skipped if nothing has changed or expired. Errors are those of
// Identify.
//
// If the token or secret id has a use limit, Reauthenticate consumes one use per request. Consuming
// a use is a replicated write, so the errors of a write and *errs.Limited are also possible.
func (n *Node) Reauthenticate(c *Call) error {
	if c.Token == nil { // the call is unauthenticated, or is the node's own background work
		return c.useErr
	}
	if c.authView == nil || n.Replica.View() != c.authView || c.expired() || n.lacksPolicy(c) {
		if err := n.recheckCaller(c); err != nil {
			return err
		}
	}
	switch {
	case c.UseConsumed:
		return nil
	case c.Login != nil:
		c.useErr = c.spendLogin()
	case c.Token.Uses != 0:
		c.useErr = n.CountUse(c)
	}
	return c.useErr
}

// recheckCaller moves the call to the latest view, and looks up its caller there.
func (n *Node) recheckCaller(c *Call) error {
	v, err := n.servingView(c)
	if err != nil {
		return err
	}
	t, caller, err := n.callerIn(v, c)
	if err != nil {
		return err
	}
	c.View, c.authView, c.Token, c.Caller = v, v, t, caller
	return nil
}

// lacksPolicy reports whether one of the caller's policies may have been created without this node's knowledge.
func (n *Node) lacksPolicy(c *Call) bool {
	return len(n.Proposer.UnreportedPolicies(c.authView, policiesOf(c.authView, &c.Caller))) != 0
}

// policiesOf returns the names of the policies that apply to a caller. A public client has no policies of its own, but
// those of its application can deny it.
func policiesOf(v *replica.View, caller *policy.Caller) []string {
	if caller.Public && caller.Application != "" {
		if app := v.Application(caller.Application); app != nil {
			return app.Policies
		}
	}
	return caller.Policies
}

// servingView returns the latest view from which this node may serve the caller. Errors: errs.NoLease,
// errs.NoLeader, and errs.Sealed if the node was sealed at any time since the request began.
func (n *Node) servingView(c *Call) (*replica.View, error) {
	if n.Replica.Sealing.Load() || n.Replica.ServingPeriod.Load() != c.servingPeriod {
		return nil, errs.Sealed
	}
	return n.Proposer.LeasedViewFor(policiesOf(c.View, &c.Caller))
}

// expired reports whether the caller's token has expired. This depends on the clock, so the result
// can change even if the state does not.
func (c *Call) expired() bool {
	return !access.TokenAlive(c.authView, c.Token, max(clock.Now().UnixNano(), c.authView.Time))
}

// callerIn looks up the call's token and caller in v. Errors: errs.InvalidToken,
// errs.ApplicationBlocked.
func (n *Node) callerIn(v *replica.View, c *Call) (*authstate.Token, policy.Caller, error) {
	if c.Login != nil {
		return c.Login.CallerIn(v, c)
	}
	at := *c
	at.View = v
	t := v.Token(c.Token.Hash)
	if c.Token.Batch() != nil && !n.Machine.SharesRecord().Retired(c.sealedBatch) {
		t = c.Token // a batch token is not stored and never changes
	}
	if c.UseConsumed && (t != nil || v.Membership.Level < exhaustedLevel) {
		// This request has already consumed a use, so check the call's own copy of the token. By
		// now the stored token may be exhausted or, below exhaustedLevel, deleted.
		t = c.Token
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

func callerWith(v *replica.View, t *authstate.Token, remote string) policy.Caller {
	metadata, loginName := identityOf(v, t)
	return policy.Caller{
		Root: t.Root(), HasToken: true, Accessor: t.Accessor, DisplayName: t.DisplayName, Identity: metadata, LoginName: loginName,
		Application: t.Application, Policies: t.Policies, Remote: remote, ACL: access.TokenACL(v, t),
		Role: access.RoleOf(v, t),
	}
}

// identityOf returns the metadata and the display name of t's oldest ancestor, if that is a login at an
// external method. An issuer vouched for both, while the creator of a child token chooses its own. The
// name is empty if t is the login's token itself.
func identityOf(v *replica.View, t *authstate.Token) (metadata map[string]string, loginName string) {
	for len(t.Parent) != 0 {
		if t = v.Token(t.Parent); t == nil {
			return nil, ""
		}
		loginName = t.DisplayName
	}
	if m := t.LoginMount(v.Mounts()); m == nil || !m.IsExternal() {
		return nil, ""
	}
	return t.Meta, loginName
}

// SetLogin authenticates the call with credentials that were already verified and rate limited.
func (c *Call) SetLogin(l Login, t *authstate.Token, caller policy.Caller) {
	c.Login, c.Token, c.authView, c.Caller, c.RateChecked, c.RefusalFields = l, t, c.View, caller, true, nil
}

// LimitToken counts an authenticated request, at most once, against the quotas of its token and
// application. Error: *errs.Limited.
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
