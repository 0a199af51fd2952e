package node

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
)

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

// Identify sets the caller from a token, without consuming one of the token's uses (invariant 2: every route needs a
// token and a policy rule).
//
// It returns errs.InvalidToken if the token is missing, malformed, forged, unknown, expired, revoked, exhausted, or
// sent from a disallowed address, and errs.ApplicationBlocked for a valid token of a blocked application.
func (n *Node) Identify(c *Call, token string) error {
	if c.Token != nil { // this is a retry, and BeginAt copied the token from the previous attempt
		return nil
	}

	sealed := credential.SealedBatch(c.View.Cluster.TokenKey, token)
	t, err := n.openToken(c, token, sealed, n.tokenTime(c))
	if err != nil {
		return err
	}
	if t == nil {
		return n.unknownTokenError(c, token)
	}

	if !access.UsableFrom(t, c.Remote) {
		c.refusedToken = t
		c.RefusalFields = map[string]string{"cause": "address"}
		return errs.InvalidToken
	}

	c.sealedBatch = sealed
	c.setCaller(t, callerWith(c.View, t, c.Remote))
	if n.mayLackPolicy(c.View, &c.Caller) {
		err := n.recheckCaller(c)
		lastStateDecides := c.isSeal() && lacksLease(err)
		if !lastStateDecides {
			return err
		}
	}
	if t.Application != "" {
		return access.CheckApplication(c.View, t.Application)
	}
	return nil
}

// unknownTokenError returns the form of errs.InvalidToken for a token that isn't valid in c.View.
func (n *Node) unknownTokenError(c *Call, token string) error {
	// The token, or the parent or key of a batch token, may be so new that this node hasn't applied it yet. A token
	// with an invalid MAC was never issued, so it gets no retry.
	issuedByCluster := credential.ValidToken(c.View.Cluster.TokenKey, token)
	if issuedByCluster && n.NeedsLatest(c, errs.InvalidToken) {
		return errs.Stale(errs.InvalidToken)
	}

	if cause := credential.Misplaced(token, credential.FormToken); cause != "" {
		return errs.Errorf(errs.InvalidToken, "%v; the client token %s", errs.InvalidToken, cause)
	}
	return errs.InvalidToken
}

// setCaller records that the caller was authenticated in c.View.
func (c *Call) setCaller(t *authstate.Token, caller policy.Caller) {
	c.Token = t
	c.Caller = caller
	c.authView = c.View
}

// clearCaller makes the call unauthenticated.
func (c *Call) clearCaller() {
	c.Token = nil
	c.Login = nil
	c.Caller = policy.Caller{}
}

// authenticatedIn reports whether the last check of the caller is still good in v. Every write publishes a new view, so
// the same view means that nothing was revoked. A token can expire without a write, though.
func (c *Call) authenticatedIn(v *replica.View) bool {
	return v != nil && v == c.authView && access.TokenAlive(v, c.Token, timeIn(v))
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
	if c.isSeal() { // AdmitSeal checks the caller again, and consumes the use
		return nil
	}
	if c.Token == nil { // the call is unauthenticated, or is the node's own background work
		return c.useErr
	}

	if !c.authenticatedIn(n.Replica.View()) || n.mayLackPolicy(c.authView, &c.Caller) {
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

	c.View = v
	c.setCaller(t, caller)
	return nil
}

// mayLackPolicy reports whether a policy of the caller is missing from v, and may have been created without this node's
// knowledge. Such a policy could deny the request. servingView resolves the doubt by asking the leader.
func (n *Node) mayLackPolicy(v *replica.View, caller *policy.Caller) bool {
	return len(n.Proposer.UnreportedPolicies(v, policiesOf(v, caller))) != 0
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

// callerIn authenticates the call's credentials again in v (invariant 7: access is checked again at the end of a
// request). Errors: errs.InvalidToken, errs.ApplicationBlocked, and those of Login.CallerIn.
func (n *Node) callerIn(v *replica.View, c *Call) (*authstate.Token, policy.Caller, error) {
	if c.Login != nil {
		return c.Login.CallerIn(v, c)
	}

	t := n.tokenIn(v, c)
	revoked := t == nil
	if revoked || !access.TokenAlive(v, t, timeIn(v)) {
		return nil, policy.Caller{}, errs.InvalidToken
	}

	if t.Application != "" {
		if err := access.CheckApplication(v, t.Application); err != nil {
			return nil, policy.Caller{}, err
		}
	}
	return t, callerWith(v, t, c.Remote), nil
}

// tokenIn returns the record of the call's token in v, or nil if the token has been revoked.
func (n *Node) tokenIn(v *replica.View, c *Call) *authstate.Token {
	if c.Token.Batch() != nil { // a batch token isn't stored, but a rekey retires the key that encrypted it
		if n.Machine.SharesRecord().Retired(c.sealedBatch) {
			return nil
		}
		return c.Token
	}

	stored := v.Token(c.Token.Hash) // a revocation deletes this record
	if !c.UseConsumed {
		return stored
	}

	// This request has consumed a use, so it may finish with its own copy even if the stored token is now exhausted.
	keepsExhaustedTokens := v.Membership.Level >= feature.ExhaustedTokens
	if stored == nil && keepsExhaustedTokens {
		return nil
	}
	return c.Token
}

// callerWith returns the identity and the compiled policies that a token has in v.
func callerWith(v *replica.View, t *authstate.Token, remote string) policy.Caller {
	metadata, loginName := identityOf(v, t)
	return policy.Caller{
		Root:        t.Root(),
		HasToken:    true,
		Accessor:    t.Accessor,
		DisplayName: t.DisplayName,
		Identity:    metadata,
		LoginName:   loginName,
		Application: t.Application,
		Policies:    t.Policies,
		Remote:      remote,
		ACL:         access.TokenACL(v, t),
		Role:        access.RoleOf(v, t),
	}
}

// identityOf returns the metadata and the display name of t's oldest ancestor, if that is a login at an
// external method. An issuer vouched for both, while the creator of a child token chooses its own. The
// name is empty if t is the login's token itself.
func identityOf(v *replica.View, t *authstate.Token) (metadata map[string]string, loginName string) {
	for len(t.Parent) != 0 {
		t = v.Token(t.Parent)
		if t == nil {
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
	c.setCaller(t, caller)
	c.Login = l
	c.RateChecked = true
	c.RefusalFields = nil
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
