package node

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
)

// condition is something that allowed an answer, beside the policy for the request's path and
// the key versions in use. It is given the call as it would be in a newer state, and returns an
// error if the answer is not allowed there.
type condition func(now *Call) error

// Require has Confirm check a condition that holds in the call's view.
func (c *Call) Require(holds condition) { c.conditions = append(c.conditions, holds) }

// Confirm reports whether a result may still leave: the node was not sealed since Begin and has
// a lease; the caller may still ask for it; and the key versions behind it are still in use.
// Otherwise the result is withheld. Errors: errs.Sealed, errs.NoLease, errs.NoLeader, errs.KeyDeleted,
// errs.VersionState, errs.VersionTooOld, errs.Busy, and those of stillAllowed.
func (n *Node) Confirm(c *Call) error {
	v, err := n.newest(c)
	if err != nil {
		return err
	}
	// The caller first: one that is refused must not learn the state of a key.
	if err := n.stillAllowed(v, c); err != nil {
		return err
	}
	return c.stillUsable(v)
}

// stillAllowed checks the caller, its policies and the call's conditions in v. Errors:
// errs.InvalidToken, errs.InvalidCredentials, errs.ApplicationBlocked, errs.PermissionDenied, and those
// of the conditions.
func (n *Node) stillAllowed(v *replica.View, c *Call) error {
	if c.Token == nil || v == c.known && !c.expired() {
		return nil
	}
	_, caller, err := n.callerIn(v, c)
	if err != nil {
		return err
	}
	if !caller.Allow(c.Path, c.needs) {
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

// confirmCredentials is the last check before a write of a caller that showed a role id and a
// secret id. Its command names no token, so the state machine cannot check the caller. Errors:
// those of Confirm.
func (n *Node) confirmCredentials(c *Call) error {
	if c.Login == nil {
		return nil
	}
	return n.Confirm(c)
}

// ConfirmSecret is the last check before a secret leaves that a committed write created. It waits
// through an election, since the secret cannot be asked for again. Error: errs.OutcomeUnknown,
// because the codes of Confirm tell a client that nothing was written.
func (n *Node) ConfirmSecret(c *Call, kind string) error {
	err := n.ConfirmRest(c)
	if err == nil {
		return nil
	}
	n.Withhold(c, errs.OutcomeUnknown)
	return errs.Errorf(errs.OutcomeUnknown, "the %s was created but is withheld (%s), so nobody has it; the audit log names it under this request's id", kind, errs.Code(err))
}
