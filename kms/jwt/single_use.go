package jwt

import (
	"context"
	"encoding/hex"
	"errors"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// consumeUse marks a single-use token as used. The mark is audited and committed through raft
// before the verdict is sent. At most one request therefore sees the token as active, even with
// concurrent requests or crashes. consumeUse returns an error if it cannot tell whether this
// request was the first to use the token.
func (s *Service) consumeUse(c *node.Call, i *IssuerView, t *checkedToken) (jose.Reason, error) {
	id := i.entryOf(t.claims)
	if _, used := c.View.Issued(id); used {
		return jose.ReasonReplayed, nil
	}

	// Like every write, this one has an intent record before it and an outcome record after it (invariant 1).
	proposal := random.ProposalID()
	intent := spendIntent(c, i, t, proposal)
	outcome := intent
	if err := s.audit.Append(&intent); err != nil {
		return "", translate.Error(err)
	}

	reason, err := s.commitUse(c, proposal, &issuerstate.SpendIssued{
		Issuer: i.Name,
		UUID:   i.UUID,
		ID:     id[:],
		Exp:    min(max(1, t.claims.Expires.Unix()+1), issuerstate.MaxCutOff),
	})

	outcome.Type = audit.TypeOutcome
	outcome.Outcome = translate.Outcome(err)
	outcome.Code = errs.Code(err)
	if reason != jose.ReasonNone {
		outcome.Outcome = audit.OutcomeRefused
		outcome.Code = string(reason)
	}
	s.audit.AppendLate(&outcome)
	return reason, err
}

func spendIntent(c *node.Call, i *IssuerView, t *checkedToken, proposal []byte) audit.Record {
	return audit.Record{
		Type:        audit.TypeIntent,
		RequestID:   c.RequestID,
		Trace:       c.Trace,
		Operation:   "jwt/spend",
		Accessor:    c.Caller.Accessor,
		DisplayName: c.Caller.DisplayName,
		Policies:    c.Caller.Policies,
		Remote:      c.Remote,
		Issuer:      i.Name,
		KID:         t.kid(),
		JTI:         t.jti(),
		Proposal:    hex.EncodeToString(proposal),
		Fields:      gate.WithCaller(nil, &c.Caller),
	}
}

// commitUse proposes cmd and waits for the result even if the client disconnects, because the audit log needs it.
func (s *Service) commitUse(c *node.Call, proposal []byte, cmd *issuerstate.SpendIssued) (jose.Reason, error) {
	ctx, cancel := context.WithTimeout(context.Background(), replica.WriteTimeout)
	defer cancel()

	done, err := s.proposer.ProposeFor(ctx, &state.Numbered{
		Proposal: proposal,
		Caller:   c.Authority(),
		Rights:   c.Rights(),
		Command:  cmd,
	})

	reason, err := checkFirstUse(done.Result, err)
	if err == nil && reason == jose.ReasonNone {
		c.NoteSpentJWT()
	}
	return reason, err
}

// checkFirstUse decides from the result of a SpendIssued command whether this request was the first to use the token.
// An unknown outcome is reported as unknown (invariant 5), and never as an active token.
func checkFirstUse(result any, err error) (jose.Reason, error) {
	switch {
	case errors.Is(err, stateerr.ErrIssuedSpent):
		return jose.ReasonReplayed, nil
	case errors.Is(err, stateerr.ErrIssuedRevoked):
		return jose.ReasonRevoked, nil // the token was revoked after this request checked it
	case errors.Is(err, stateerr.ErrIssuedOver):
		return jose.ReasonExpired, nil // the token expired after this request checked it
	case err != nil:
		return "", translate.Error(err)
	}

	if first, _ := result.(bool); !first {
		return "", errs.Errorf(errs.OutcomeUnknown, "the single-use token was consumed, "+
			"but Signet can't tell whether this was its first use; do not accept it")
	}
	return jose.ReasonNone, nil
}
