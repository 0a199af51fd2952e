package sealing

import (
	"cmp"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/translate"
)

// shareSources tracks the addresses that submitted shares to the unseal in progress. A reset must
// come from one of those addresses or include a valid share. Without this rule, anyone who can
// reach the port could keep the node sealed by resetting it repeatedly.
type shareSources struct {
	seen map[string]bool // set of addresses, in the form of node.Origin.Source
	last time.Time       // when the most recent valid share arrived, ignoring duplicates
}

// resetAfter is how long an unseal must be idle before anyone may reset it.
const resetAfter = 10 * time.Minute

// add records that source submitted a valid share. counted is false for a duplicate share.
func (g *shareSources) add(source string, counted bool) {
	if g.seen == nil {
		g.seen = map[string]bool{}
	}
	g.seen[source] = true
	if counted {
		g.last = time.Now()
	}
}

var errResetNeedsProof = errs.Errorf(errs.PermissionDenied, "can't reset the unseal, because shares were submitted from other addresses: reset from one of them, send a share with the reset, or wait until ten minutes have passed since the last share")

// ResetUnseal discards the shares submitted so far. Unless the unseal has been idle for ten
// minutes, the request must include a valid share or come from an address that submitted one. A
// non-empty nonce must match the unseal in progress.
//
// Errors: errs.NotInitialized, errs.NoLeader, errs.PermissionDenied, errs.RateLimited, the errs.Share* errors.
func (s *Service) ResetUnseal(o node.Origin, nonce, share string) (SealStatus, error) {
	behind := s.awaitSharesRecord(s.node.Running, share)
	s.node.Lifecycle.Lock()
	defer s.node.Lifecycle.Unlock()
	err := cmp.Or(behind, s.replica.CheckInitialized())
	if err == nil && s.ceremony.unsealing != nil && s.ceremony.unsealing.Progress().Submitted > 0 {
		err = s.checkReset(o, nonce, share)
	}
	if err != nil {
		s.node.Reject(o, nil, err)
		return SealStatus{}, err
	}
	if s.ceremony.unsealing == nil || s.ceremony.unsealing.Progress().Submitted == 0 {
		// There is nothing to reset. Unauthenticated clients can repeat this request freely, so
		// only count it instead of writing an audit record.
		s.node.Count("sys/unseal-reset")
		return s.SealStatus(), nil
	}
	rec := s.node.NewRecord(o, "sys/unseal-reset")
	rec.Outcome = audit.OutcomeOK
	s.audit.AppendLate(rec)
	s.discardShares()
	return s.SealStatus(), nil
}

// checkReset returns an error unless the request may reset the unseal in progress.
func (s *Service) checkReset(o node.Origin, nonce, share string) error {
	if nonce != "" && nonce != s.ceremony.unsealing.Progress().Nonce {
		return errs.Errorf(errs.PermissionDenied, "the nonce does not match the unseal in progress: check the seal status")
	}
	if s.ceremony.sources.seen[o.Source()] || time.Since(s.ceremony.sources.last) >= resetAfter {
		return nil
	}
	if share == "" {
		return errResetNeedsProof
	}
	_, err := s.machine.SharesRecord().Check(share)
	if err = translate.Error(err); err != nil {
		if limited := s.ceremony.wrong.add(time.Now()); limited != nil {
			return limited
		}
	}
	return err
}
