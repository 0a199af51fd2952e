package ship

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
)

const (
	// rejections is how often a record must be rejected on its own before it may be skipped.
	rejections = 3
	// maxSkipped is how many skipped records may point to a fault of the setup before the sink waits.
	maxSkipped = 10
	// skipMemory is for how many records a skipped one does so, unless a similar one is accepted.
	skipMemory = 10_000
)

// replace sends a placeholder for a rejected record, if the sink allows that. A receiver is
// misconfigured if it rejects the placeholder too, or all records of some sort. Then nothing more is
// skipped.
func (t *httpTransport) replace(ctx context.Context, e event, cause *httpError) error {
	if t.suspect != e.seq {
		t.suspect, t.strikes = e.seq, 0
	}
	switch t.strikes++; {
	case !t.SkipRejected:
		cause.advice = cmp.Or(cause.advice, `correct the receiver, or set on_reject = "skip"`)
		return fmt.Errorf("record %d is rejected: %w", e.seq, cause)
	case len(t.skipped) >= maxSkipped:
		return fmt.Errorf("record %d is rejected: %w; the sink has stopped skipping records, "+
			"because the receiver rejected %d similar ones and accepted none; correct the receiver, or set first_seq to a later record",
			e.seq, cause, len(t.skipped))
	case t.strikes < rejections:
		return fmt.Errorf("record %d is rejected: %w", e.seq, cause)
	}
	if _, err := t.api.post(t, ctx, []event{t.placeholder(e)}); err != nil {
		return fmt.Errorf("record %d and its placeholder are rejected: %w", e.seq, err)
	}
	if err := t.recordSkip(e); err != nil {
		return err
	}
	e.body = nil
	t.skipped = append(t.skipped, e)
	return nil
}

func (t *httpTransport) placeholder(e event) event {
	e.sum += "-rejected" // leaves the id free for the real record
	e.body = fmt.Appendf(nil, `{"seq":%d,"time":%q,"type":"node","node":%s,"operation":%q}`, e.seq, e.time.Format(time.RFC3339Nano), quote(e.node), opRejected)
	if t.ECS {
		e.body = toECS(e.body, e)
	}
	return e
}

// forgetSkipped drops the skipped records that the accepted ones show to be exceptions.
func (t *httpTransport) forgetSkipped(accepted []event) {
	t.skipped = slices.DeleteFunc(t.skipped, func(s event) bool {
		return slices.ContainsFunc(accepted, func(e event) bool { return e.similar(s) || e.seq > s.seq+skipMemory })
	})
}

// similar reports whether two records are likely to have the same fields.
func (e event) similar(other event) bool {
	return e.recordType == other.recordType && e.operation == other.operation && e.outcome == other.outcome && e.key == other.key
}
