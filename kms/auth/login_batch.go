package auth

import (
	"context"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

// loginBatch finishes a login with the batch token that record describes and the audit record rec. It
// writes only to use up the credentials or to activate the application.
func (s *Service) loginBatch(ctx context.Context, c *node.Call, m *mounts.Mount, l *Login, record authstate.Token, rec *audit.Record) (credential.Token, *authstate.Token, error) {
	// An older node would reject a token that has a proof.
	if l.BatchProof != nil && c.View.AtLevel(feature.BatchTokenProofs) {
		record.Proof = stored.SecretOf(l.BatchProof())
	}

	// Make the token first, so that one that is too long consumes no use.
	token, opened, err := s.node.NewBatchToken(c, &record, l.Role.Name)
	if l.Role.Uses != 0 {
		err = errs.Errorf(errs.BadRequest, "the auth method issues batch tokens, which don't support the role's "+
			"token_num_uses; tune its token_type, or change the role")
	}
	if err != nil {
		s.node.Reject(c.Origin, c, err)
		return credential.Token{}, nil, err
	}
	noteBatchToken(rec.Fields, opened)
	if a := c.View.Application(record.Application); l.Spends || a != nil && a.Activated == 0 {
		record.Hash, record.Accessor = opened.Hash, opened.Accessor
		return token, opened, s.commit(ctx, c, l, rec, l.Command(record, true))
	}
	return token, opened, s.recordBatchLogin(c, m, l, rec)
}

// recordBatchLogin audits and confirms a login that writes nothing, like [node.Node.Finish].
func (s *Service) recordBatchLogin(c *node.Call, m *mounts.Mount, l *Login, rec *audit.Record) error {
	began := time.Now()
	done := *rec
	done.Type, done.Outcome = audit.TypeRequest, audit.OutcomeOK
	if err := s.audit.Append(&done); err != nil {
		return translate.Error(err)
	}
	err := s.confirmBatchLogin(c, m, l)
	if err != nil {
		rec.Type, rec.Outcome, rec.Code, rec.Duration = audit.TypeOutcome, audit.OutcomeWithheld, errs.Code(err), time.Since(began)
		s.audit.AppendLate(rec)
	}
	return err
}

// confirmBatchLogin makes the checks on the latest view that the state machine makes for other logins.
// If the credentials, the role, the mount or the application is no longer the same, the error is marked
// by errs.Stale, and the login is evaluated again.
func (s *Service) confirmBatchLogin(c *node.Call, m *mounts.Mount, l *Login) error {
	if err := s.node.Confirm(c); err != nil {
		return err
	}
	return s.checkLatest(func(latest *state.State) error {
		if err := l.Unchanged(latest); err != nil {
			return errs.Stale(err)
		}
		if app := l.Role.Application; latest.Mounts().Find(m.UUID) != m || latest.Application(app) != c.View.Application(app) {
			return errs.Stale(errs.ChangedMeanwhile("role", l.Role.Name))
		}
		return nil
	})
}
