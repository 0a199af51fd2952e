package node

import (
	"cmp"
	"errors"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
)

// condition is an extra check that Confirm runs before a response is sent. It receives a copy of
// the call with the latest view, and returns an error if the response is no longer allowed.
type condition func(now *Call) error

// Require registers a condition for Confirm to check again before the response is sent. Check the
// condition against c.View yourself before calling Require.
func (c *Call) Require(holds condition) { c.conditions = append(c.conditions, holds) }

// Confirm checks that a result may still be sent. The node must hold a serving lease and must not
// have been sealed since Begin. The caller must still be authorized, and the call's key versions
// and mount must still be usable. On error the result must be withheld.
//
// Errors: errs.Sealed, errs.NoLease, errs.NoLeader, errs.KeyDeleted, errs.VersionState,
// errs.VersionTooOld, errs.Busy, errs.ApprovalRequired, errs.OutcomeUnknown, and those of stillAllowed.
func (n *Node) Confirm(c *Call) error {
	v, err := n.servingView(c)
	if err != nil {
		return c.unknownIfSpent(err)
	}
	// Check the caller first: an unauthorized one must not learn the state of a key.
	err = n.stillAllowed(v, c)
	if errors.Is(err, errs.InvalidToken) {
		return c.unknownIfSpent(err) // clients log in again and retry after this error
	}
	if err != nil {
		return err
	}
	return cmp.Or(c.stillUsable(v), c.stillMounted(v), c.stillApproved(v))
}

// stillAllowed rechecks the caller, its policies and the call's conditions against the given view.
// Errors: errs.InvalidToken, errs.InvalidCredentials, errs.ApplicationBlocked,
// errs.PermissionDenied, or an error from a condition.
func (n *Node) stillAllowed(v *replica.View, c *Call) error {
	if c.Token == nil || v == c.authView && !c.expired() {
		return nil
	}
	_, caller, err := n.callerIn(v, c)
	if err != nil {
		return err
	}
	if c.Login != nil && len(n.Proposer.UnreportedPolicies(v, policiesOf(v, &caller))) != 0 {
		return errs.ChangedMeanwhile("caller", caller.DisplayName) // its role or application has gained a missing policy
	}
	if _, unmet := caller.UnmetWrapping(c.Path, c.needs, c.WrapTTL); unmet || !caller.Allow(c.Path, c.needs) {
		return errs.PermissionDenied
	}
	for _, holds := range c.conditions {
		now := *c
		now.View, now.Caller = v, caller
		if err := holds(&now); err != nil {
			return err
		}
	}
	return nil
}

// confirmWrite runs just before a write is proposed, and rechecks what the state machine cannot: a
// role id and secret id in place of a token and, below state.MountCheckLevel, the mount and a console
// session whose token is gone. An error for the mount satisfies errs.IsStale.
func (n *Node) confirmWrite(c *Call) error {
	if c.Login != nil {
		return n.Confirm(c)
	}
	v := n.Replica.View()
	if v == nil || v.Membership.Level >= state.MountCheckLevel && c.View.Membership.Level >= state.MountCheckLevel {
		return nil
	}
	if c.Token != nil && !access.TokenAlive(v, cmp.Or(v.Token(c.Token.Hash), c.Token), c.Now()) {
		return errs.InvalidToken
	}
	if err := c.stillMounted(v); err != nil {
		return errs.Stale(err)
	}
	return nil
}

// ConfirmSecret is like Confirm, for a response that contains a newly created secret. During a
// leader election it waits instead of failing, because the client cannot fetch the secret later. It
// reports every failure as errs.OutcomeUnknown, because Confirm's errors would wrongly suggest that
// nothing was written.
func (n *Node) ConfirmSecret(c *Call, kind string) error {
	err := n.ConfirmWaiting(c)
	if err == nil {
		return nil
	}
	n.Withhold(c, errs.OutcomeUnknown)
	return errs.Errorf(errs.OutcomeUnknown, "the %s was created but is withheld (%s), so nobody received it; to find it, search the audit log for this request's ID", kind, errs.Code(err))
}

// leaseWaitTimeout is how long ConfirmWaiting waits for a lease.
const leaseWaitTimeout = 15 * time.Second

// ConfirmWaiting is like Confirm, but waits for the node to regain its serving lease. This keeps an
// election from aborting a partly sent response.
func (n *Node) ConfirmWaiting(c *Call) error {
	for deadline := time.Now().Add(leaseWaitTimeout); ; {
		err := n.Confirm(c)
		if !errors.Is(err, errs.NoLease) && !errors.Is(err, errs.NoLeader) || time.Now().After(deadline) || n.Replica.Closing.Load() {
			return err
		}
		time.Sleep(50 * time.Millisecond)
	}
}
