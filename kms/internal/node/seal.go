package node

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/policy"
)

// This file has the one exception to invariant 6 (no node responds from a state that may be stale). A request to seal
// the node needs no lease, and is authorized from the node's last state. See "A seal needs no lease" in DESIGN.md.

// sealPath is the request path, and the operation name, of a seal.
const sealPath = "sys/seal"

// sealUseTimeout limits how long counting a token's use can delay a seal.
const sealUseTimeout = 2 * time.Second

// isSeal reports whether the request asks to seal this node. The exception depends on the path instead of an option, so
// that no other route can ask for it.
func (o *Origin) isSeal() bool { return o.Path == sealPath }

// beginSeal is BeginAt for a seal. It ignores the client's consistency headers, which mustn't delay or prevent a seal.
func (n *Node) beginSeal(ctx context.Context, o Origin, opts BeginOptions) (*Call, error) {
	tokenWasUnknown := opts.Previous != nil
	if tokenWasUnknown && n.Replica.View() != nil {
		if err := n.Replica.AwaitFresh(ctx, 0, true); err != nil {
			return nil, errUnverifiedSeal
		}
	}

	c, err := n.BeginUnaudited(o)
	if lacksLease(err) {
		c, err = n.beginOnLastState(o)
	}
	if err != nil {
		return nil, err
	}

	c.Fenced = tokenWasUnknown
	return c, nil
}

var errUnverifiedSeal = errs.Rephrase(errs.NoLease, "the node wasn't sealed, because the token isn't valid in its "+
	"last state, and it can't ask a leader; use a token from before the outage, or stop the node's process")

// beginOnLastState is like BeginUnaudited, but needs no lease.
func (n *Node) beginOnLastState(o Origin) (*Call, error) {
	period := n.Replica.ServingPeriod.Load()
	v := n.Replica.View()
	if period == 0 || v == nil {
		return nil, errs.Sealed
	}
	return &Call{Origin: o, View: v, servingPeriod: period, deferAudit: true, limiter: n.CPU}, nil
}

// lacksLease reports whether err means that the node is unsealed, but can't vouch for its state.
func lacksLease(err error) bool {
	return errors.Is(err, errs.NoLease) || errors.Is(err, errs.NoLeader)
}

// tokenTime returns the time against which Identify checks a token's expiry. A wrong clock mustn't lock out the
// operator who wants to seal the node, so a seal uses the time of the last write unless the cluster confirms the clock.
func (n *Node) tokenTime(c *Call) int64 {
	if !c.isSeal() {
		return c.Now()
	}

	clockConfirmed := n.Store.Leases().Held() && n.Replica.CheckClock() == nil
	if clockConfirmed {
		return c.Now()
	}
	return max(c.View.Time, 1) // at time 0, the lookup would also find exhausted tokens
}

// recheckSealer moves the call to the latest view, because the caller may have lost access while the request's body was
// arriving (invariant 7). Unlike recheckCaller, it never asks the leader.
func (n *Node) recheckSealer(c *Call) error {
	latest := n.Replica.View()
	if c.Token == nil || latest == nil || n.Replica.CheckClock() != nil {
		return nil
	}

	t, caller, err := n.callerIn(latest, c)
	if err != nil {
		return err
	}

	c.View = latest
	c.setCaller(t, caller)
	return nil
}

// AdmitSeal is Admit for a seal, whose caller needs the update and sudo capabilities. It consumes one use of a
// limited-use token if the cluster can commit that promptly. The audit record says if it couldn't, or if the node had
// no lease.
func (n *Node) AdmitSeal(c *Call) (*gate.Admission, error) {
	leased := n.Store.Leases().Held()
	if leased {
		if err := n.recheckSealer(c); err != nil {
			n.Reject(c.Origin, c, err)
			return nil, err
		}
	}

	limitedUses := c.Token != nil && c.Token.Uses != 0
	var useErr error
	if limitedUses && leased {
		useErr = n.countUseWithin(c, sealUseTimeout)
	}
	if errors.Is(useErr, errs.InvalidToken) { // another request took the last use
		n.Reject(c.Origin, c, useErr)
		return nil, useErr
	}

	a, err := n.Admit(c, Operation{Name: sealPath, Need: policy.Update | policy.Sudo, DeferAudit: true})
	if err != nil {
		return nil, err
	}

	if !leased {
		a.Note("lease", "none")
		a.Note("state_index", strconv.FormatUint(c.View.Index, 10))
	}
	if limitedUses && !c.UseConsumed {
		a.Note("token_use", "unconfirmed")
	}
	return a, nil
}
