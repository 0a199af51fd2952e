package replica

import (
	"github.com/prometheus/client_golang/prometheus"
)

// clusterMetrics counts forwarded writes and measures the wait for revocations to reach all nodes.
type clusterMetrics struct {
	barrier   prometheus.Histogram
	waiting   prometheus.Gauge
	forwarded prometheus.Counter
}

func newClusterMetrics() clusterMetrics {
	return clusterMetrics{
		barrier: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "signet_barrier_seconds", Help: "Time from committing a revocation until every node enforces it.",
			Buckets: []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5},
		}),
		waiting:   prometheus.NewGauge(prometheus.GaugeOpts{Name: "signet_barrier_waits", Help: "Number of writes on this leader that are waiting to take effect on every node."}),
		forwarded: prometheus.NewCounter(prometheus.CounterOpts{Name: "signet_forwarded_total", Help: "Writes forwarded by this node and committed by the leader."}),
	}
}

// Collectors returns the metrics for leadership, leases and replication.
func (p *Proposer) Collectors() []prometheus.Collector {
	gauge := func(name, help string, value func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value)
	}
	is := func(b bool) float64 {
		if b {
			return 1
		}
		return 0
	}
	leases := p.store.Leases()
	return []prometheus.Collector{
		gauge("signet_leader", "1 if this node is the leader and accepts writes.",
			func() float64 { return is(p.Leading()) }),
		gauge("signet_lease_held", "1 if this node has a lease from the leader, which it needs to handle requests.",
			func() float64 { return is(leases.Held()) }),
		gauge("signet_lease_left_seconds", "Time until this node's lease expires unless it is renewed.", func() float64 { return leases.Remaining().Seconds() }),
		gauge("signet_raft_lag_entries",
			"Number of log entries that this node was behind the leader at its last lease renewal.", func() float64 {
				at, leaders := p.replica.StateIndex(), leases.LeaderIndex()
				if at == 0 || leaders <= at {
					return 0
				}
				return float64(leaders - at)
			}),
		p.replica.metrics.barrier, p.replica.metrics.waiting, p.replica.metrics.forwarded,
	}
}
