package sealing

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
)

// wrongShares rate-limits invalid shares. After maxWrongShares in one minute, further invalid
// shares get a generic error and are not audited individually. Valid shares are never limited, so
// an attacker cannot use the limit to keep the node sealed.
type wrongShares struct {
	since time.Time
	count int
}

// maxWrongShares is the number of invalid shares per minute that get a specific error.
const maxWrongShares = 10

func (w *wrongShares) add(now time.Time) error {
	if now.Sub(w.since) >= time.Minute {
		w.since, w.count = now, 0
	}
	if w.count++; w.count > maxWrongShares {
		e := &errs.Limited{After: time.Minute - now.Sub(w.since)}
		e.Text = fmt.Sprintf("more than %d wrong shares within a minute: wait %d seconds", maxWrongShares, e.Seconds())
		return e
	}
	return nil
}

// Unseal submits one share. At the threshold it unseals the node and waits until the node is
// serving. An invalid share is reported and audited, and does not count towards the threshold.
//
// Errors: errs.NotInitialized, errs.RateLimited, errs.AuditUnavailable, the errs.Share* errors, and
// errs.NoLeader if the node cannot judge the share yet, or is unsealed but cannot serve yet.
func (s *Service) Unseal(ctx context.Context, o node.Origin, share string) (SealStatus, error) {
	behind := s.awaitSharesRecord(ctx, share)
	s.node.Lifecycle.Lock()
	defer s.node.Lifecycle.Unlock()
	if s.restarting.Load() {
		s.node.Reject(o, nil, errRestarting)
		return SealStatus{}, errRestarting
	}
	if err := cmp.Or(behind, s.replica.CheckInitialized()); err != nil {
		s.node.Reject(o, nil, err)
		return SealStatus{}, err
	}
	record := s.machine.SharesRecord()
	if s.replica.View() != nil {
		s.node.Count("sys/unseal")
		return s.SealStatus(), nil // as in Vault, unsealing an unsealed node succeeds
	}
	if u := s.ceremony.unsealing; u != nil && !u.Collects(record) { // a rekey replaced the shares
		u.Reset()
		s.ceremony.unsealing = nil
	}
	if s.ceremony.unsealing == nil {
		s.ceremony.unsealing, s.ceremony.sources = seal.NewUnsealing(record), shareSources{}
	}
	progress, opened, err := s.ceremony.unsealing.Submit(share)
	info, infoErr := record.Check(share)
	s.publishProgress(progress, info.Index)
	if err = translate.Error(err); err != nil {
		if limited := s.ceremony.wrong.add(time.Now()); limited != nil {
			s.node.Reject(o, nil, limited)
			return SealStatus{}, limited
		}
	}
	if err == nil || errors.Is(err, errs.ShareRepeated) {
		s.ceremony.sources.add(o.Source(), err == nil)
	}
	rec := s.node.NewRecord(o, "sys/unseal")
	rec.Fields = map[string]string{"progress": fmt.Sprintf("%d/%d", progress.Submitted, progress.Threshold)}
	if infoErr == nil {
		rec.Fields["share"] = fmt.Sprint(info.Index)
	}
	if opened != nil {
		s.discardShares()
		err = s.open(ctx, opened, rec, s.log.With("method", "shares"))
	}
	if rec.Outcome == "" { // open has not recorded an unseal
		s.recordUnseal(rec, err)
	} else if err != nil { // the node is unsealed, but the client learns only that it cannot serve yet
		s.node.Withhold(&node.Call{Origin: o}, err)
	}
	if err != nil {
		return SealStatus{}, err
	}
	return s.SealStatus(), nil
}

// recordUnseal writes the audit record of an unseal attempt, and reports whether the log kept it.
// Unsealing must work while the log is unwritable. The record then waits in memory, and the node
// rejects requests until the log has recovered and written it.
func (s *Service) recordUnseal(rec *audit.Record, err error) (kept bool) {
	rec.Outcome, rec.Code = translate.Outcome(err), errs.Code(err)
	return s.audit.AppendLate(rec)
}

// discardShares wipes the shares that operators have submitted. The caller must hold node.Lifecycle.
func (s *Service) discardShares() {
	if s.ceremony.unsealing != nil {
		s.ceremony.unsealing.Reset()
	}
	s.ceremony.unsealing = nil
	s.progress.Store(nil)
}

// unsealProgress is the public part of an unseal attempt. It does not change once it is published.
type unsealProgress struct {
	seal.Progress
	given []int // numbers of the counted shares
}

// publishProgress publishes the result of submitting the share with this number, which may not have
// been counted. The caller must hold node.Lifecycle.
func (s *Service) publishProgress(progress seal.Progress, number int) {
	next := &unsealProgress{Progress: progress}
	if old := s.progress.Load(); old != nil && old.Nonce == progress.Nonce {
		next.given = slices.Clone(old.given)
	}
	if len(next.given) < progress.Submitted {
		next.given = append(next.given, number)
	}
	s.progress.Store(next)
}

// open unseals the node, records that as rec, and then waits until the node is serving. The
// record comes first, so that no key is used under an unseal that a crash could erase from the log.
// If the log cannot keep the record, the node stays sealed.
func (s *Service) open(ctx context.Context, opened *seal.Opened, rec *audit.Record, logger hclog.Logger) error {
	began := time.Now()
	s.opening.Store(true)
	defer s.opening.Store(false)
	v, err := s.decrypt(opened)
	if err != nil {
		return s.explainMissedRekey(err)
	}
	s.audit.SetHashKey(v.Cluster.AuditKey.Reveal())
	s.auditDisasterRestore(v.State)
	if !s.recordUnseal(rec, nil) {
		return cmp.Or(s.encryptState(), errUnsealNotRecorded)
	}
	s.autoUnseal.reason.Store(nil)
	bar := opened.Barrier()
	s.keys.Unseal(bar)
	logger.Info("node unsealed", "duration", time.Since(began).Round(time.Millisecond).String())
	return s.explainMissedRekey(s.proposer.StartServing(ctx, v, bar))
}

var errUnsealNotRecorded = errs.Errorf(errs.AuditUnavailable,
	"the node stays sealed, because its audit log cannot record the unseal: repair the audit log's disk, and unseal again")

// decrypt decrypts the state and applies the entries received while sealed.
func (s *Service) decrypt(opened *seal.Opened) (*replica.View, error) {
	s.completeSelfSeal()
	if err := s.machine.Unseal(opened); err != nil {
		opened.Wipe()
		if fatal := (*raftstore.Fatal)(nil); errors.As(err, &fatal) {
			s.node.Fail(err)
		}
		return nil, err
	}
	v := s.replica.View()
	if v == nil { // the next log entry was a rekey
		return nil, seal.ErrRootUnknown
	}
	return v, nil
}

// explainMissedRekey replaces seal.ErrRootUnknown with an error that names the shares that the node needs.
func (s *Service) explainMissedRekey(err error) error {
	if !errors.Is(err, seal.ErrRootUnknown) {
		return err
	}
	s.machine.AwaitCallbacks()
	return errs.Errorf(errs.ShareGeneration, "%s", s.missedRekeyReason())
}

// VerifyShare validates and identifies a share without submitting it. Errors: errs.NotInitialized,
// errs.NoLeader, errs.RateLimited, the errs.Share* errors.
func (s *Service) VerifyShare(o node.Origin, share string) (seal.ShareInfo, error) {
	behind := s.awaitSharesRecord(s.node.Running, share)
	s.node.Lifecycle.Lock()
	defer s.node.Lifecycle.Unlock()
	if err := cmp.Or(behind, s.replica.CheckInitialized()); err != nil {
		s.node.Reject(o, nil, err)
		return seal.ShareInfo{}, err
	}
	record := s.machine.SharesRecord()
	info, err := record.Check(share)
	if err = translate.Error(err); err != nil {
		if limited := s.ceremony.wrong.add(time.Now()); limited != nil {
			s.node.Reject(o, nil, limited)
			return seal.ShareInfo{}, limited
		}
	}
	rec := s.node.NewRecord(o, "sys/verify-share")
	rec.Outcome, rec.Code = translate.Outcome(err), errs.Code(err)
	if err == nil {
		rec.Fields = map[string]string{"share": fmt.Sprint(info.Index)}
	}
	s.audit.AppendLate(rec)
	return info, err
}

// auditDisasterRestore writes the audit record for a disaster-recovery restore, if no command has
// been applied since that restore. The restore itself runs offline, so the record is written at
// unseal, before the node can propose commands.
func (s *Service) auditDisasterRestore(st *state.State) {
	r := st.DisasterRecovery
	if r == nil || st.Index != r.At {
		return
	}
	fields := map[string]string{
		"backup_sha256": hex.EncodeToString(r.Backup), "backup_index": fmt.Sprint(r.Index), "backup_time": clock.Format(r.Taken),
		"index": fmt.Sprint(r.At), "generation": fmt.Sprint(st.Generation), "cluster_epoch": fmt.Sprint(r.Epoch), "resurrection_accepted": fmt.Sprint(r.Accepted),
	}
	if r.TombstonesIndex != 0 {
		fields["tombstones_index"], fields["tombstones_time"] = fmt.Sprint(r.TombstonesIndex), clock.Format(r.TombstonesTime)
	}
	s.audit.AppendLate(&audit.Record{Type: audit.TypeNode, Operation: "node/restore", Outcome: audit.OutcomeOK, Fields: fields})
}
