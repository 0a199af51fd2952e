package ship

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Collectors returns the metrics of all sinks. Each has the label "sink".
func (s *Shipper) Collectors() []prometheus.Collector {
	var all []prometheus.Collector
	for _, w := range s.workers {
		gauge := func(name, help string, value func() float64) {
			all = append(all, prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: prometheus.Labels{"sink": w.Name}}, value))
		}
		counter := func(name, help string, labels prometheus.Labels, value func() uint64) {
			labels["sink"] = w.Name
			all = append(all, prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help, ConstLabels: labels}, func() float64 { return float64(value()) }))
		}
		gauge("signet_audit_sink_up", "1 unless the latest delivery to the audit sink failed.", w.up)
		gauge("signet_audit_sink_lag_records", "Audit records that are waiting to be sent to the sink.", w.lagRecords)
		gauge("signet_audit_sink_lag_seconds", "Age of the oldest audit record that is not yet sent to the sink; 0 if there is none.", w.lagSeconds)
		counter("signet_audit_sink_sent_records_total",
			"Audit records sent to the sink, including records that were sent again.", prometheus.Labels{}, w.sent.Load)
		counter("signet_audit_sink_failures_total",
			"Failed attempts to deliver audit records to the sink, or to save the delivery position.",
			prometheus.Labels{}, w.failures.Load)
		for reason, count := range w.lost {
			counter("signet_audit_sink_lost_records_total",
				"Audit records that will never reach the sink, by reason: pruned, missing, damaged, or rejected.",
				prometheus.Labels{"reason": reason}, count.Load)
		}
	}
	return all
}

// stats is the part of a worker that metrics read.
type stats struct {
	position       atomic.Uint64 // seq of the last record sent
	oldest         atomic.Int64  // time of the first unsent record, in Unix nanoseconds; 0 if there is none
	lastStep       atomic.Int64  // when the worker last looked for new records, in Unix nanoseconds
	failing        atomic.Bool
	sent, failures atomic.Uint64
	lost           map[string]*atomic.Uint64 // reason → records
}

func (w *worker) up() float64 {
	if w.failing.Load() {
		return 0
	}
	return 1
}

func (w *worker) lagRecords() float64 {
	position := w.position.Load() // first, so that the difference cannot be negative
	return float64(w.shipper.log.Committed() - position)
}

func (w *worker) lagSeconds() float64 {
	oldest := w.oldest.Load()
	if oldest == 0 && w.lagRecords() > 0 {
		// The worker hasn't seen these records. It may be blocked, for example while it checks a file on a hung volume.
		oldest = w.lastStep.Load()
	}
	if oldest == 0 {
		return 0
	}
	return max(0, w.shipper.o.Audit.Now().Sub(time.Unix(0, oldest)).Seconds())
}
