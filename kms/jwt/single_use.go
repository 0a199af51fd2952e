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
	proposal := random.ProposalID()
	rec := audit.Record{
		Type: audit.TypeIntent, RequestID: c.RequestID, Trace: c.Trace,
		Operation: "jwt/spend", Accessor: c.Caller.Accessor, DisplayName: c.Caller.DisplayName,
		Policies: c.Caller.Policies, Remote: c.Remote, Issuer: i.Name, KID: t.kid(), JTI: t.jti(), Proposal: hex.EncodeToString(proposal),
		Fields: gate.WithCaller(nil, &c.Caller),
	}
	intent := rec
	if err := s.audit.Append(&intent); err != nil {
		return "", translate.Error(err)
	}
	// Do not use the request's context: the audit log needs the outcome even if the client
	// disconnects.
	ctx, cancel := context.WithTimeout(context.Background(), replica.WriteTimeout)
	defer cancel()
	done, err := s.proposer.ProposeFor(ctx, &state.Numbered{Proposal: proposal, Caller: c.Authority(), Rights: c.Rights(), Command: &issuerstate.SpendIssued{
		Issuer: i.Name, UUID: i.UUID, ID: id[:], Exp: min(max(1, t.claims.Expires.Unix()+1), issuerstate.MaxCutOff),
	}})
	reason := jose.ReasonNone
	switch {
	case errors.Is(err, stateerr.ErrIssuedSpent):
		reason, err = jose.ReasonReplayed, nil
	case errors.Is(err, stateerr.ErrIssuedRevoked):
		reason, err = jose.ReasonRevoked, nil // the token was revoked after this request checked it
	case errors.Is(err, stateerr.ErrIssuedOver):
		reason, err = jose.ReasonExpired, nil // the token expired after this request checked it
	case err == nil && done.Result != true:
		err = errs.Errorf(errs.OutcomeUnknown, "the single-use token was consumed, "+
			"but Signet can't tell whether this was its first use; do not accept it")
	case err == nil:
		c.NoteSpentJWT()
	}
	err = translate.Error(err)
	rec.Type, rec.Outcome, rec.Code = audit.TypeOutcome, translate.Outcome(err), errs.Code(err)
	if reason != jose.ReasonNone {
		rec.Outcome, rec.Code = audit.OutcomeRefused, string(reason)
	}
	s.audit.AppendLate(&rec)
	return reason, err
}
