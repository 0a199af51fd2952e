package node

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// LastUse says whether this request was the last use of the caller's token, which
// is gone since.
func (c *Call) LastUse() bool { return c.Counted && c.Token.Uses == 0 }

// maxStream is how long a request with a body of any length may take.
const maxStream = 2 * time.Hour

// countUse finishes the authentication of a token whose uses are limited. A request
// over a rate limit spends none: it is to come again.
func (n *Node) countUse(c *Call) error {
	if err := n.LimitToken(c); err != nil {
		return err
	}
	// Not the request's own context: what became of the use must be known to the
	// log even if the client hangs up.
	ctx, cancel := context.WithTimeout(context.Background(), replica.WriteTimeout)
	defer cancel()
	after, err := n.spendUse(ctx, c, c.Token)
	if err != nil {
		c.seen = c.Token
		c.Token, c.Caller = nil, policy.Caller{} // nobody, as far as this request goes
		return err
	}
	c.Token, c.Counted = after, true
	return nil
}

// spendUse takes one use from a token whose uses are counted, through raft, before
// the request it is spent on does anything, and whether that request succeeds or
// not. So n uses are n requests, however many arrive at once or before a crash:
// where the outcome is not known the request is refused.
//
// Errors: errs.InvalidToken when somebody else spent the last, errs.OutcomeUnknown,
// and those of a write.
func (n *Node) spendUse(ctx context.Context, c *Call, t *state.Token) (*state.Token, error) {
	id := random.ProposalID()
	rec := audit.Record{
		Type: audit.TypeIntent, RequestID: c.RequestID, Operation: "auth/token/use", Accessor: t.Accessor, DisplayName: t.DisplayName,
		Application: t.Application, Policies: t.Policies, Remote: c.Remote, Proposal: hex.EncodeToString(id),
	}
	intent := rec
	if err := n.Audit.Append(&intent); err != nil {
		if !c.late {
			return nil, translate.Error(err)
		}
		n.Audit.AppendLate(&intent)
	}
	use := &state.UseToken{Hash: t.Hash}
	if c.Streams {
		use.Keep = int64(maxStream)
	}
	done, err := n.Proposer.Propose(ctx, id, state.At(use, c.View.Membership.Level))
	n.MoveTo(c, done)
	if errors.Is(err, errs.TokenNotFound) || errors.Is(err, state.ErrTokenMissing) {
		err = errs.InvalidToken // spent, expired or revoked since the view was taken
	}
	after, ok := done.Result.(*state.Token)
	if err == nil && !ok {
		// Something was applied, and what it left is not known.
		err = errs.Errorf(errs.OutcomeUnknown, "a use of the token was spent, and how many are left is not known; the request was not served")
	}
	rec.Type, rec.Outcome, rec.Code = audit.TypeOutcome, translate.Outcome(err), errs.Code(err)
	if err == nil {
		rec.Fields = map[string]string{"uses_left": fmt.Sprint(after.Uses)}
	}
	n.Audit.AppendLate(&rec)
	if err != nil {
		return nil, err
	}
	return after, nil
}
