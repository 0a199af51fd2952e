package ship

import (
	"errors"
	"slices"
	"time"

	"github.com/signet-kms/signet/audit"
)

const (
	opStart    = "audit/sink-start"
	opLost     = "audit/sink-lost"
	opRejected = "audit/sink-rejected" // the placeholder for a rejected record; never in the log itself

	causeRejected = "rejected"
)

// recordLoss records and counts seqs that the sink will never get. On error the cursor must stay.
func (w *worker) recordLoss(h audit.Hole) error {
	if slices.Contains(w.reported, h) {
		return nil
	}
	log := w.shipper.log
	if log.Err() != nil || !log.AppendLate(&audit.Record{
		Type: audit.TypeNode, Operation: opLost, Outcome: audit.OutcomeFailed, Count: int64(h.To - h.From + 1),
		Fields: map[string]string{"sink": w.Name, "reason": h.Cause, "seqs": audit.Span{From: h.From, To: h.To}.String()},
	}) {
		return errors.New("the sink missed some records, and can't report that until the audit log is writable again")
	}
	w.reported = append(w.reported, h)
	w.countLoss(h)
	return nil
}

// recordRejected records that the receiver got a placeholder for e. A rejected loss record is only
// counted and logged, or the log would feed itself.
func (w *worker) recordRejected(e event) error {
	h := audit.Hole{From: e.seq, To: e.seq, Cause: causeRejected}
	w.warnedAt = time.Time{} // the reason for the next loss, or for the end of skipping, is logged too
	if e.operation == opLost {
		w.countLoss(h)
		return nil
	}
	return w.recordLoss(h)
}

func (w *worker) countLoss(h audit.Hole) {
	w.lost[h.Cause].Add(h.To - h.From + 1)
	w.logger.Error("some audit records can no longer be delivered to a sink", "from_seq", h.From, "to_seq", h.To, "reason", h.Cause)
}
