package sealing

import (
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/translate"
)

// givenShares is who gave the shares of an unseal that is under way. Only those may drop
// them, or whoever has a share: anybody else who reaches the port could keep the node
// sealed.
type givenShares struct {
	by   map[string]bool // sources, as quotas count them
	last time.Time       // when the last right share came
}

// resetAfter is how long an unseal stands still before anybody may begin it anew.
const resetAfter = 10 * time.Minute

// add notes a source that showed a right share. counted: it was not there yet.
func (g *givenShares) add(source string, counted bool) {
	if g.by == nil {
		g.by = map[string]bool{}
	}
	g.by[source] = true
	if counted {
		g.last = time.Now()
	}
}

var errResetNeedsProof = errs.Errorf(errs.PermissionDenied, "shares were given from other addresses, and only who gave one may drop them: reset from there, or send a share with the reset, or wait until ten minutes have passed since the last share")

// ResetUnseal drops the shares given so far. It is taken from who gave one of them, with
// a share, and when none came for ten minutes. nonce may name the unseal that is meant.
// Errors: errs.NotInitialized, errs.PermissionDenied, errs.RateLimited, ErrShare….
func (s *Service) ResetUnseal(o node.Origin, nonce, share string) (SealStatus, error) {
	s.node.Lifecycle.Lock()
	defer s.node.Lifecycle.Unlock()
	err := s.replica.CheckInitialized()
	if err == nil && s.ceremony.unsealing != nil && s.ceremony.unsealing.Progress().Submitted > 0 {
		err = s.mayReset(o, nonce, share)
	}
	if err != nil {
		s.node.Reject(o, nil, err)
		return SealStatus{}, err
	}
	if s.ceremony.unsealing == nil || s.ceremony.unsealing.Progress().Submitted == 0 {
		// Nothing was dropped: strangers may ask for that as often as they
		// like, so it is only counted.
		s.node.Count("sys/unseal-reset")
		return s.SealStatus(), nil
	}
	s.ceremony.unsealing.Reset() // overwrites the shares
	s.ceremony.unsealing = nil
	s.progress.Store(nil)
	rec := s.node.NewRecord(o, "sys/unseal-reset")
	rec.Outcome = audit.OutcomeOK
	s.audit.AppendLate(rec)
	return s.SealStatus(), nil
}

// mayReset says whether shares that were given may be dropped.
func (s *Service) mayReset(o node.Origin, nonce, share string) error {
	if nonce != "" && nonce != s.ceremony.unsealing.Progress().Nonce {
		return errs.Errorf(errs.PermissionDenied, "the nonce is not that of the unseal that is under way: look at the seal status")
	}
	if s.ceremony.given.by[o.Source()] || time.Since(s.ceremony.given.last) >= resetAfter {
		return nil
	}
	if share == "" {
		return errResetNeedsProof
	}
	_, err := s.machine.SealRecord().Check(share)
	if err = translate.Error(err); err != nil {
		if limited := s.ceremony.wrong.add(time.Now()); limited != nil {
			return limited
		}
	}
	return err
}
