package sealing

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
)

// wrongShares slows down whoever tries shares: after ten wrong ones within a
// minute further wrong ones are neither named nor recorded singly. A right share
// is taken all the same, or any stranger could keep the node sealed.
type wrongShares struct {
	since time.Time
	count int
}

// maxWrongShares is how many wrong shares a minute are named.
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

// Unseal takes one share. With the last one needed it opens everything, waits
// until this node serves, and only then answers. A bad share is named, recorded
// and not counted.
//
// Errors: errs.NotInitialized, errs.RateLimited, ErrShare…, errs.NoLeader when it is
// unsealed and cannot serve yet.
func (s *Service) Unseal(ctx context.Context, o node.Origin, share string) (SealStatus, error) {
	s.node.Lifecycle.Lock()
	defer s.node.Lifecycle.Unlock()
	if err := s.replica.CheckInitialized(); err != nil {
		s.node.Reject(o, nil, err)
		return SealStatus{}, err
	}
	record := s.machine.SealRecord()
	if s.replica.View() != nil {
		s.node.Count("sys/unseal")
		return s.SealStatus(), nil // as Vault: a share for an unsealed node is no error
	}
	if s.ceremony.unsealing == nil {
		s.ceremony.unsealing, s.ceremony.given = seal.NewUnsealing(record), givenShares{}
	}
	progress, opened, err := s.ceremony.unsealing.Submit(share)
	s.progress.Store(&progress)
	if err = translate.Error(err); err != nil {
		if limited := s.ceremony.wrong.add(time.Now()); limited != nil {
			s.node.Reject(o, nil, limited)
			return SealStatus{}, limited
		}
	}
	if err == nil || errors.Is(err, errs.ShareRepeated) {
		s.ceremony.given.add(o.Source(), err == nil)
	}
	if opened != nil {
		s.ceremony.unsealing = nil
		s.progress.Store(nil)
		if err = s.open(ctx, opened); s.replica.View() != nil {
			s.waiting.why.Store(nil)
		}
	}
	rec := s.node.NewRecord(o, "sys/unseal")
	rec.Outcome, rec.Code = translate.Outcome(err), errs.Code(err)
	rec.Fields = map[string]string{"progress": fmt.Sprintf("%d/%d", progress.Submitted, progress.Threshold)}
	if info, infoErr := record.Check(share); infoErr == nil {
		rec.Fields["share"] = fmt.Sprint(info.Index)
	}
	// Unseal answers even while the log cannot be written; the record follows.
	s.audit.AppendLate(rec)
	if err != nil {
		return SealStatus{}, err
	}
	return s.SealStatus(), nil
}

// open applies everything that was kept sealed and waits until the node serves.
func (s *Service) open(ctx context.Context, opened *seal.Opened) error {
	if err := s.machine.Unseal(opened); err != nil {
		opened.Wipe()
		if fatal := (*raftstore.Fatal)(nil); errors.As(err, &fatal) {
			s.node.Fail(err)
		}
		return err
	}
	cluster := s.replica.View().Cluster
	s.audit.SetHashKey(cluster.AuditKey)
	s.recordRevival(s.replica.View().State)
	bar := opened.Barrier()
	s.keys.Unseal(bar)
	return s.proposer.StartServing(ctx, bar)
}

// VerifyShare says which share a text is, without unsealing anything. Errors:
// errs.NotInitialized, errs.RateLimited, ErrShare….
func (s *Service) VerifyShare(o node.Origin, share string) (seal.ShareInfo, error) {
	s.node.Lifecycle.Lock()
	defer s.node.Lifecycle.Unlock()
	if err := s.replica.CheckInitialized(); err != nil {
		s.node.Reject(o, nil, err)
		return seal.ShareInfo{}, err
	}
	record := s.machine.SealRecord()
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

// recordRevival records that the cluster came back out of a backup, at the first
// unseal: nothing was applied before it, and nothing is numbered before this is
// written or waits for the log.
func (s *Service) recordRevival(st *state.State) {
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
