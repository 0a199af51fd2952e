package ship

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
)

const (
	maxBatchRecords = 1000
	maxBatchBytes   = 512 << 10 // a batch ends with the record that reaches this size
	maxBackoff      = 30 * time.Second
	warnPeriod      = time.Minute
)

// worker moves one sink's cursor along the log.
type worker struct {
	Sink
	shipper *Shipper
	logger  hclog.Logger
	stats

	// Owned by run. saved ≤ confirmed ≤ written.
	transport                 transport
	reader                    *audit.Reader // continues after written
	saved, confirmed, written mark
	restored                  bool
	reported                  []audit.Hole // recorded losses beyond confirmed, which a rewind meets again
	backoff                   time.Duration
	savedAt, warnedAt         time.Time
}

func newWorker(s *Shipper, sink Sink, k kind) *worker {
	w := &worker{Sink: sink, shipper: s, logger: s.o.Audit.Logger.With("sink", sink.Name)}
	w.lost = map[string]*atomic.Uint64{audit.HolePruned: {}, audit.HoleMissing: {}, audit.HoleDamaged: {}, causeRejected: {}}
	w.transport = k.transport(w)
	return w
}

func (w *worker) run(ctx context.Context) {
	defer w.transport.reset()
	defer w.save()
	for {
		limit, stopping := w.shipper.limit()
		pause, err := w.step(ctx, limit, stopping)
		if err != nil {
			pause = w.fail(err)
		}
		if ctx.Err() != nil || stopping && (err != nil || w.written.seq >= limit) {
			return
		}
		if time.Since(w.savedAt) >= savePeriod {
			w.save()
		}
		select {
		case <-time.After(pause):
		case <-w.shipper.stopping:
		}
	}
}

// step sends one batch of the records up to limit, and returns how long to pause.
func (w *worker) step(ctx context.Context, limit uint64, stopping bool) (time.Duration, error) {
	w.lastStep.Store(w.shipper.o.Audit.Now().UnixNano())
	if !w.restored {
		if err := w.restore(ctx); err != nil {
			return 0, err
		}
	}
	began := time.Now()
	events, hole, err := w.read(ctx, limit)
	if err != nil {
		return 0, fmt.Errorf("reading the audit log: %w", err)
	}
	pause := min(time.Since(began), w.shipper.o.poll) // a backlog must leave CPU time to requests
	if err := w.send(ctx, events); err != nil {
		return 0, err
	}
	if hole != nil {
		if err := w.recordLoss(*hole); err != nil {
			return 0, err
		}
		w.setWritten(mark{hole.To, noSum})
	}
	done := w.written.seq >= limit
	confirmed, err := w.transport.confirm(ctx, w.written, stopping && done)
	if err != nil {
		return 0, err
	}
	if w.confirm(confirmed) && confirmed.sum != noSum && w.failing.Swap(false) {
		w.logger.Info("an audit sink works again", "seq", confirmed.seq)
	}
	if !done {
		return pause, nil
	}
	if !w.failing.Load() {
		w.oldest.Store(0)
	}
	return w.shipper.o.poll, nil
}

// read returns the next batch, and the hole that ended it, if any.
func (w *worker) read(ctx context.Context, limit uint64) (events []event, _ *audit.Hole, _ error) {
	for seq, size := w.written.seq, 0; seq < limit && len(events) < maxBatchRecords && size < maxBatchBytes; {
		entry, err := w.reader.Next(ctx)
		if err != nil {
			return nil, nil, err
		}
		if entry.Hole != nil {
			return events, w.extend(ctx, *entry.Hole), nil
		}
		r := &entry.Record
		e := event{mark: markOf(&entry), time: r.Time, node: r.Node, operation: r.Operation, outcome: r.Outcome, recordType: r.Type, key: r.KeyName()}
		if w.ECS {
			e.body = toECS(entry.Line, e)
		} else {
			e.body = bytes.Clone(entry.Line)
		}
		events, seq, size = append(events, e), e.seq, size+len(e.body)
	}
	return events, nil, nil
}

// extend joins h with the holes that follow it, so that a run of damaged lines is recorded once.
func (w *worker) extend(ctx context.Context, h audit.Hole) *audit.Hole {
	for {
		next, err := w.reader.Next(ctx)
		if err != nil || next.Hole == nil || next.Hole.Cause != h.Cause {
			w.reader = w.shipper.log.NewReader(h.To + 1)
			return &h
		}
		h.To = next.Hole.To
	}
}

func (w *worker) send(ctx context.Context, events []event) error {
	if len(events) == 0 {
		return nil
	}
	if !w.failing.Load() || w.written == w.confirmed { // after a failure, unconfirmed writes do not reduce the lag
		w.oldest.Store(events[0].time.UnixNano())
	}
	n, err := w.transport.send(ctx, events)
	if err != nil {
		if n > 0 {
			w.sent.Add(uint64(n))
			w.confirm(events[n-1].mark)
		}
		return err
	}
	w.sent.Add(uint64(len(events)))
	w.setWritten(events[len(events)-1].mark)
	return nil
}

// confirm advances the cursor and reports whether it moved. Only this resets the back-off: a receiver
// that accepts connections and then drops them must not get the same records four times a second.
func (w *worker) confirm(m mark) bool {
	if m.seq <= w.confirmed.seq {
		return false
	}
	w.confirmed, w.backoff = m, 0
	for len(w.reported) > 0 && w.reported[0].To <= m.seq {
		w.reported = w.reported[1:]
	}
	return true
}

// fail returns to the last confirmed record, and returns the time until the next attempt.
func (w *worker) fail(err error) time.Duration {
	w.transport.reset()
	w.rewind()
	w.oldest.CompareAndSwap(0, w.shipper.o.Audit.Now().UnixNano()) // the next attempt finds the exact time
	w.backoff = min(max(2*w.backoff, w.shipper.o.poll), maxBackoff)
	if errors.Is(err, errFileChanged) && w.backoff == w.shipper.o.poll {
		return w.backoff // logrotate is routine
	}
	w.warn("could not deliver to an audit sink; will retry", w.explainConnection(err))
	w.failing.Store(true)
	w.failures.Add(1)
	if refusal, ok := errors.AsType[*httpError](err); ok {
		return max(w.backoff, refusal.retryAfter)
	}
	return w.backoff
}

func (w *worker) rewind() {
	w.setWritten(w.confirmed)
	w.reader = w.shipper.log.NewReader(w.confirmed.seq + 1)
}

func (w *worker) setWritten(m mark) {
	w.written = m
	w.position.Store(m.seq)
}

func (w *worker) warn(message string, err error) {
	if time.Since(w.warnedAt) >= warnPeriod {
		w.warnedAt = time.Now()
		w.logger.Warn(message, "next_seq", w.confirmed.seq+1, "error", err)
	}
}
