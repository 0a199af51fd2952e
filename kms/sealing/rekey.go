package sealing

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/seal"
)

// RunMissedRekeys completes the seal each time the state machine seals itself for lack of a new
// root key, and then tries auto-unseal. It returns when ctx ends.
func (s *Service) RunMissedRekeys(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.machine.SealedItself:
		}
		s.node.Lifecycle.Lock()
		s.completeSelfSeal()
		s.node.Lifecycle.Unlock()
		s.node.Go(func() { s.AutoUnseal(ctx) })
	}
}

// completeSelfSeal seals the rest of the node if the state machine has sealed itself. The caller
// holds node.Lifecycle.
func (s *Service) completeSelfSeal() {
	if s.replica.View() != nil || !s.proposer.Unsealed() {
		return
	}
	_ = s.sealNow() // cannot fail, because the state is already encrypted
	s.autoUnseal.disabled.Store(false)
	s.log.Warn("this node sealed itself", "why", s.missedRekeyReason())
	s.audit.AppendLate(&audit.Record{Type: audit.TypeNode, Operation: "node/seal", Outcome: audit.OutcomeOK, Fields: map[string]string{"reason": "missed_rekey"}})
}

// missedRekeyReason tells an operator which shares a node needs after it missed a rekey.
func (s *Service) missedRekeyReason() string {
	r := s.machine.SharesRecord()
	return fmt.Sprintf("this node missed a rekey and lacks the cluster's root key: unseal it with %d of the %d shares of generation %d", r.Threshold, r.Shares, r.Generation)
}

// WrapDraft has the providers that wrap the current root key wrap the new one. rec describes the
// request for the audit log. Errors: errs.BadRequest, errs.SealUnavailable, errs.AuditUnavailable.
func (s *Service) WrapDraft(ctx context.Context, rec audit.Record, current *seal.Record, d *seal.Draft) error {
	wrappers, err := s.ProvidersOf(current)
	switch {
	case err != nil:
	case len(wrappers) == 0:
		_, err = d.Wrap(ctx, nil)
	default:
		_, err = s.wrap(ctx, &rec, d, wrappers, current.ClusterID)
	}
	return err
}

// ProvidersOf returns the configured seals that wrap the root key of r. It returns errs.BadRequest
// if this node lacks one of them, because a rekey here would turn that seal off.
func (s *Service) ProvidersOf(r *seal.Record) (wrappers []seal.Wrapper, err error) {
	for _, have := range r.Wrappings {
		i := slices.IndexFunc(s.cfg.Seals, func(w seal.Wrapper) bool { return w.Type() == have.Type && w.Name() == have.Name })
		if i < 0 {
			return nil, errs.Errorf(errs.BadRequest, "the cluster auto-unseals with a seal of type %s that this node's configuration lacks: rekey at a node that has all seals, or run 'signet operator migrate-seal' first", have.Type)
		}
		wrappers = append(wrappers, s.cfg.Seals[i])
	}
	return wrappers, nil
}

// CatchUpForShare brings the node up to date, so that VerifyShare knows of every finished rekey. If
// that fails, it returns a caveat for the response. It does nothing for a damaged or foreign share.
func (s *Service) CatchUpForShare(ctx context.Context, share string) (caveat string) {
	record := s.machine.SharesRecord()
	if record == nil || !s.replica.MayBeStale() {
		return ""
	}
	if _, err := record.Check(share); err != nil && !errors.Is(err, seal.ErrShareGeneration) {
		return ""
	}
	if s.replica.View() != nil && s.replica.AwaitFresh(ctx, 0, true) == nil {
		return ""
	}
	return "this node is sealed or has no leader, so it may not know of the latest rekey: check on a node that is ready before you destroy any share"
}
