package node

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// LastUse reports whether this request exhausted the caller's limited-use token.
func (c *Call) LastUse() bool { return c.UseConsumed && c.Token.Uses == 0 }

// maxStream is the maximum duration of a streaming request.
const maxStream = 2 * time.Hour

// CountUse consumes one use of the call's limited-use token. It checks rate limits first, so that a
// client that is told to retry does not lose a use.
func (n *Node) CountUse(c *Call) error {
	if err := n.LimitToken(c); err != nil {
		return err
	}

	err := n.countUseWithin(c, replica.WriteTimeout)
	if err != nil {
		c.refusedToken = c.Token
		c.clearCaller()
	}
	return err
}

// countUseWithin consumes one use of the call's token. After an error, the call keeps its caller.
func (n *Node) countUseWithin(c *Call, timeout time.Duration) error {
	// Do not use the request's context: the outcome must be audited even if the client disconnects.
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	after, err := n.spendUse(ctx, c)
	if err != nil {
		return err
	}

	c.Token = after
	c.UseConsumed = true
	return nil
}

// spendUse decrements a token's remaining uses through raft, before the request runs. The use
// counts even if the request then fails. If it is unknown whether the decrement committed, the
// request is refused. A token with n uses therefore admits at most n requests, despite concurrency
// and crashes.
//
// Errors: errs.InvalidToken if another request exhausted the token first, errs.OutcomeUnknown, and
// the errors of any replicated write.
func (n *Node) spendUse(ctx context.Context, c *Call) (*authstate.Token, error) {
	id := random.ProposalID()
	rec := audit.Record{
		Type:        audit.TypeIntent,
		RequestID:   c.RequestID,
		Trace:       c.Trace,
		Operation:   "auth/token/use",
		Accessor:    c.Token.Accessor,
		DisplayName: c.Token.DisplayName,
		Application: c.Token.Application,
		Policies:    c.Token.Policies,
		Remote:      c.Remote,
		Proposal:    hex.EncodeToString(id),
		Fields:      gate.WithCaller(nil, &c.Caller),
	}
	intent := rec
	if err := n.Audit.Append(&intent); err != nil {
		if !c.deferAudit {
			return nil, translate.Error(err)
		}
		n.Audit.AppendLate(&intent)
	}

	after, err := n.commitUse(ctx, c, id)

	rec.Type = audit.TypeOutcome
	rec.Outcome = translate.Outcome(err)
	rec.Code = errs.Code(err)
	if err == nil {
		rec.Fields = gate.WithCaller(map[string]string{"uses_left": fmt.Sprint(after.Uses)}, &c.Caller)
	}
	n.Audit.AppendLate(&rec)
	return after, err
}

// commitUse proposes the command of spendUse, and returns the token with its remaining uses.
func (n *Node) commitUse(ctx context.Context, c *Call, id []byte) (*authstate.Token, error) {
	use := &authstate.UseToken{Hash: c.Token.Hash}
	if c.Streams {
		use.Keep = int64(maxStream)
	}

	done, err := n.Proposer.Propose(ctx, id, state.At(use, c.View.Membership.Level))
	n.MoveTo(c, done)
	if errors.Is(err, errs.TokenNotFound) || errors.Is(err, stateerr.ErrTokenMissing) {
		return nil, errs.InvalidToken // the token was exhausted, expired, or revoked after it was looked up
	}
	if err != nil {
		return nil, err
	}

	after, ok := done.Result.(*authstate.Token)
	if !ok { // the command was applied, but its result is unavailable
		return nil, errs.Errorf(errs.OutcomeUnknown,
			"the request wasn't handled, but it consumed one of the token's uses; "+
				"the number of remaining uses is unknown")
	}
	return after, nil
}

// spendLogin consumes one use of the credentials in c.Login. On error, the call becomes
// unauthenticated.
func (c *Call) spendLogin() error {
	if err := c.Login.SpendUse(c); err != nil {
		c.clearCaller()
		return err
	}
	c.UseConsumed = true
	return nil
}
