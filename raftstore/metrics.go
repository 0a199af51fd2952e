package raftstore

import (
	metrics "github.com/hashicorp/go-metrics/compat"
	gmprom "github.com/hashicorp/go-metrics/compat/prometheus"
	"github.com/prometheus/client_golang/prometheus"
)

// newCollector routes the metrics of raft and its log store to a new collector, with the prefix
// signet_raft_. The compat packages use the same build tag as raft, so both always select the same
// go-metrics library.
//
// That library has one global sink. If a process opens several stores, the last one collects the
// metrics of all.
func newCollector() (prometheus.Collector, error) {
	// The sink always registers itself, so give it a throwaway registry. The caller of
	// Store.Collector picks the real one.
	sink, err := gmprom.NewPrometheusSinkFrom(gmprom.PrometheusOpts{Registerer: prometheus.NewRegistry()})
	if err != nil {
		return nil, err
	}
	conf := metrics.DefaultConfig("signet")
	conf.EnableHostname = false
	conf.EnableRuntimeMetrics = false // client_golang reports these already, and enabling them leaks a goroutine
	// raft-boltdb samples this for every entry, which is costly. The mean size follows from
	// logBatchSize and logsPerBatch.
	conf.BlockedPrefixes = []string{"signet.raft.boltdb.logSize"}
	if _, err := metrics.NewGlobal(conf, sink); err != nil {
		return nil, err
	}
	return collector{sink}, nil
}

// collector hides the sink's Describe, which names a metric that it never reports. A registry
// accepts any metrics from a collector that describes none.
type collector struct{ sink prometheus.Collector }

func (collector) Describe(chan<- *prometheus.Desc)       {}
func (c collector) Collect(out chan<- prometheus.Metric) { c.sink.Collect(out) }
