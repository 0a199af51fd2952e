package sealing

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/seal"
)

// autoUnsealState records why auto-unseal has not succeeded yet.
type autoUnsealState struct {
	reason   atomic.Pointer[string] // why the node is waiting for auto-unseal; nil if it is not waiting
	failures atomic.Uint64          // failed unwrap attempts since the process started
	disabled atomic.Bool            // an operator sealed the node, so only shares may unseal it
}

func (a *autoUnsealState) text() string {
	if reason := a.reason.Load(); reason != nil {
		return *reason
	}
	return ""
}

func (a *autoUnsealState) setReason(reason string) { a.reason.Store(&reason) }

// Auto-unseal timing. The wait doubles after each failure.
const (
	firstUnwrapWait = 250 * time.Millisecond
	maxUnwrapWait   = 30 * time.Second
	sealPoll        = 100 * time.Millisecond
)

// AutoUnseal unseals the node with the configured seals. It returns when the node is unsealed by
// any means or ctx ends. It never unseals a node that an operator sealed. Call it once, after
// kms.Open.
//
// While an external KMS is unavailable, AutoUnseal keeps retrying. The sys/seal-status and
// sys/health endpoints show the reason for the wait.
func (s *Service) AutoUnseal(ctx context.Context) {
	if len(s.cfg.Seals) == 0 {
		return
	}
	wait, tried := firstUnwrapWait, 0
	lastLogged := ""
	for ctx.Err() == nil && s.replica.View() == nil && !s.autoUnseal.disabled.Load() {
		newest := s.machine.NewestRecord()
		if newest == nil {
			clock.Sleep(ctx, sealPoll) // the node is not initialized, or is still replaying the raft log
			continue
		}
		err := s.tryAutoUnseal(ctx)
		if err == nil || ctx.Err() != nil {
			break
		}
		reason := err.Error()
		if tried++; reason != lastLogged || tried&(tried-1) == 0 {
			lastLogged = reason
			s.logUnsealFailure(err, wait)
			s.recordUnseal(s.autoUnsealRecord(), err)
		}
		s.autoUnseal.setReason(reason) // last, so that a failure is on record once the status shows it
		s.awaitRecord(ctx, newest, wait)
		wait = min(2*wait, maxUnwrapWait)
	}
	// Once unsealed, stop reporting why the node was waiting. CompareAndSwap preserves a new reason
	// that a concurrent call to Seal may have stored.
	if reason := s.autoUnseal.reason.Load(); s.replica.View() != nil && !s.autoUnseal.disabled.Load() {
		s.autoUnseal.reason.CompareAndSwap(reason, nil)
	}
}

func (s *Service) logUnsealFailure(err error, wait time.Duration) {
	s.log.Warn("auto-unseal failed, retrying; the node can also be unsealed with shares", append(failureArgs(err), "retry_in", wait)...)
}

// failureArgs describes a seal's failure for the server log, with the detail that clients do not get.
func failureArgs(err error) []any {
	args := []any{"error", err}
	var detailed interface{ Detail() string }
	if errors.As(err, &detailed) && detailed.Detail() != "" {
		args = append(args, "detail", detailed.Detail())
	}
	return args
}

// awaitRecord sleeps for the given duration. It returns early if a new seal record arrives, the
// node is unsealed, or an operator seals it.
func (s *Service) awaitRecord(ctx context.Context, record *seal.Record, wait time.Duration) {
	for end := time.Now().Add(wait); time.Now().Before(end) && ctx.Err() == nil; {
		if s.machine.NewestRecord() != record || s.replica.View() != nil || s.autoUnseal.disabled.Load() {
			return
		}
		clock.Sleep(ctx, min(sealPoll, time.Until(end)))
	}
}

// tryAutoUnseal tries each configured seal in turn.
func (s *Service) tryAutoUnseal(ctx context.Context) error {
	base, newest := s.machine.SharesRecord(), s.machine.NewestRecord()
	if !newest.AutoUnseal() {
		return errs.Errorf(errs.SealUnavailable, "the cluster is not set up for auto-unseal, as far as this node knows: unseal with shares, then run 'signet operator migrate-seal'")
	}
	var failures []error
	for _, w := range s.cfg.Seals {
		opened, err := s.unwrap(ctx, w, base, newest)
		if err != nil {
			failures = append(failures, errs.SealFailure(w, err))
			continue
		}
		return s.finishAutoUnseal(ctx, w, opened)
	}
	return errs.SealFailures(failures)
}

// unwrap asks an external KMS to decrypt the root key. It first tries the newest seal record in the
// raft log. A sealed node cannot tell whether that record took effect, so the fallback is the base
// record: the one in effect where log replay starts. Both records hold the same root key.
func (s *Service) unwrap(ctx context.Context, w seal.Wrapper, base, newest *seal.Record) (*seal.Opened, error) {
	opened, err := base.Unwrap(ctx, w, newest)
	if err == nil {
		return opened, nil
	}
	if _, older := base.WrappedBy(w); older && base != newest {
		if opened, olderErr := base.Unwrap(ctx, w, base); olderErr == nil {
			return opened, nil
		}
	}
	if !errors.Is(err, seal.ErrNoWrapping) && ctx.Err() == nil {
		s.autoUnseal.failures.Add(1)
	}
	return nil, err
}

// finishAutoUnseal unseals the node with the decrypted root key. It discards a key that arrives too
// late: after the node was unsealed, was sealed by an operator or began to shut down.
func (s *Service) finishAutoUnseal(ctx context.Context, w seal.Wrapper, opened *seal.Opened) error {
	s.node.Lifecycle.Lock()
	defer s.node.Lifecycle.Unlock()
	if s.replica.View() != nil || s.autoUnseal.disabled.Load() || s.replica.Closing.Load() {
		opened.Wipe()
		return nil
	}
	rec := s.autoUnsealRecord()
	rec.Fields = map[string]string{"seal": w.Type(), "name": w.Name()}
	err := s.open(ctx, opened, rec, s.log.With("method", "auto", "seal", w.Type(), "name", w.Name()))
	if s.replica.View() == nil {
		s.log.Error("the root key was unwrapped, but unsealing failed", "error", err)
		return err
	}
	s.discardShares()
	if record := s.machine.SealRecord(); s.migrationDue(record) {
		s.log.Warn("the seal configuration has changed, but the root key hasn't been migrated to it: run 'signet operator migrate-seal'")
	}
	return nil
}

// autoUnsealRecord returns the audit record of an auto-unseal attempt, without its outcome.
func (s *Service) autoUnsealRecord() *audit.Record {
	rec := s.node.NewRecord(node.Origin{RequestID: random.UUID(), Path: "sys/unseal", Remote: "local"}, "sys/unseal")
	rec.DisplayName = "unattended"
	return rec
}

// UnwrapCollector returns the counter of failed auto-unseal attempts.
func (s *Service) UnwrapCollector() prometheus.Collector {
	opts := prometheus.CounterOpts{Name: "signet_seal_unwrap_failures_total", Help: "Failed attempts to decrypt the root key with an auto-unseal provider."}
	return prometheus.NewCounterFunc(opts, func() float64 { return float64(s.autoUnseal.failures.Load()) })
}
