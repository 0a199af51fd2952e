package jwt

import (
	"context"
	"encoding/hex"
	"errors"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/issued"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// entryOf is the id under which something is remembered about a token: by its jti,
// or by what it says where it has none, as a token of an imported key may.
func (i *issuerView) entryOf(claims *jose.Claims) issued.ID {
	if claims.JTI != "" {
		return i.issued.Token(claims.JTI)
	}
	return i.issued.Payload(claims.Raw)
}

// revoked says whether a token of an issuer, whose signature is right, was given up
// before its end: by itself, or with all that was issued for its subject or to its
// application before a time. It looks three entries up and asks nobody.
func (s *Service) revoked(c *node.Call, i *issuerView, claims *jose.Claims) jose.Reason {
	if claims.ClientID != "" {
		if app := c.View.Application(claims.ClientID); app != nil && app.Blocked != 0 {
			return jose.ReasonRevoked // for as long as it is blocked
		}
	}
	found := i.remembered(c.View, &issued.Claims{
		JTI: claims.JTI, Payload: claims.Raw, Subject: claims.Subject, Application: claims.ClientID,
	})
	switch {
	case found.Revoked:
		return jose.ReasonRevoked
	case found.Spent: // good for one use, which was made, whoever asks now
		return jose.ReasonReplayed
	case issuedBefore(claims, found.RevokedBefore):
		return jose.ReasonRevoked
	}
	return jose.ReasonNone
}

// issuedBefore reports whether a revoked-before time, or 0 for none, refuses a token.
func issuedBefore(claims *jose.Claims, cutOff int64) bool {
	return cutOff != 0 && (!claims.IssuedAt.Set() || claims.IssuedAt.Unix() < cutOff)
}

// remembered looks up the revocations that concern a token of the issuer.
func (i *issuerView) remembered(v *replica.View, claims *issued.Claims) issued.Status {
	found := v.RevocationStatus(&i.issued, claims)
	if len(i.imported) != 0 { // its tokens may be older than the issuer
		found.RevokedBefore = max(found.RevokedBefore, v.ApplicationDeleted(claims.Application))
	}
	return found
}

// cutOff is when tokens for a subject and an application have to be issued at the
// earliest, in seconds since 1970; 0 for no matter when.
func (i *issuerView) cutOff(v *replica.View, subject, clientID string) int64 {
	return i.remembered(v, &issued.Claims{Subject: subject, Application: clientID}).RevokedBefore
}

// dateNow is the date of a token that is issued now, in nanoseconds since 1970: never
// ahead of the leader's clock, by which revocations are dated. Error: errs.NoLease.
func (s *Service) dateNow(c *node.Call) (int64, error) {
	leader, err := s.store.Leases().LeaderTime()
	if err != nil {
		return 0, s.replica.WhyNotServing()
	}
	return max(min(clock.Now().UnixNano(), leader), c.View.Time), nil
}

// issueAt is the iat of a token that is issued at now. iat is in whole seconds, so
// within the second in which all tokens of a subject or an application were revoked
// the next one could not be told from those: it waits for the next second, by the
// leader's clock. No token says that it was issued later than it was. Error: errs.Busy,
// where that takes longer, since the last leader's clock was ahead.
func (s *Service) issueAt(i *issuerView, c *node.Call, now int64, subject, clientID string) (int64, error) {
	cut := i.cutOff(c.View, subject, clientID)
	if cut <= now {
		return now, nil
	}
	for end := time.Now().Add(2 * time.Second); ; {
		leader, err := s.store.Leases().LeaderTime()
		if err != nil {
			return 0, s.replica.WhyNotServing()
		}
		wait := time.Duration(cut*int64(time.Second) - leader)
		switch {
		case wait <= 0:
			return cut, nil
		case wait > 3*time.Second/2, time.Now().After(end):
			return 0, errs.Errorf(errs.Busy, "all tokens of this subject or application were revoked a moment ago; try again in %d s", clock.CeilSeconds(int64(wait)))
		}
		time.Sleep(wait + time.Millisecond) // a wall clock is not that exact
	}
}

// spend uses a token that is good for one use. It goes through the cluster, between
// an intent and an outcome, before the verdict leaves: so of any number at once, or
// through a crash, one is told that the token is active. Where it is not known
// whether this was the first there is an error and no verdict.
func (s *Service) spend(c *node.Call, i *issuerView, t *checkedToken) (jose.Reason, error) {
	id := i.entryOf(t.claims)
	if _, spent := c.View.Issued(id); spent {
		return jose.ReasonReplayed, nil
	}
	proposal := random.ProposalID()
	rec := audit.Record{
		Type: audit.TypeIntent, RequestID: c.RequestID, Operation: "jwt/spend", Accessor: c.Caller.Accessor, DisplayName: c.Caller.DisplayName,
		Policies: c.Caller.Policies, Remote: c.Remote, Issuer: i.Name, KID: t.kid(), JTI: t.jti(), Proposal: hex.EncodeToString(proposal),
	}
	intent := rec
	if err := s.audit.Append(&intent); err != nil {
		return "", translate.Error(err)
	}
	// Not the request's own context: what became of the use must be known to the
	// log even if the client hangs up.
	ctx, cancel := context.WithTimeout(context.Background(), replica.WriteTimeout)
	defer cancel()
	done, err := s.proposer.ProposeFor(ctx, &state.Numbered{Proposal: proposal, Caller: c.Authority(), Rights: c.Rights(), Command: &state.SpendIssued{
		Issuer: i.Name, UUID: i.UUID, ID: id[:], Exp: min(max(1, t.claims.Expires.Unix()+1), state.MaxCutOff),
	}})
	reason := jose.ReasonNone
	switch {
	case errors.Is(err, stateerr.ErrIssuedSpent):
		reason, err = jose.ReasonReplayed, nil
	case errors.Is(err, stateerr.ErrIssuedRevoked):
		reason, err = jose.ReasonRevoked, nil // since the view was taken
	case errors.Is(err, stateerr.ErrIssuedOver):
		reason, err = jose.ReasonExpired, nil // likewise
	case err == nil && done.Result != true:
		err = errs.Errorf(errs.OutcomeUnknown, "the token was used, and whether this was the first use is not known")
	}
	err = translate.Error(err)
	rec.Type, rec.Outcome, rec.Code = audit.TypeOutcome, translate.Outcome(err), errs.Code(err)
	if reason != jose.ReasonNone {
		rec.Outcome, rec.Code = audit.OutcomeRefused, string(reason)
	}
	s.audit.AppendLate(&rec)
	return reason, err
}
