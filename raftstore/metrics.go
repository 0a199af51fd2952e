package raftstore

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Metrics gives access to a store's measurements.
type Metrics struct{ store *Store }

// Metrics returns the store's measurements.
func (s *Store) Metrics() Metrics { return Metrics{s} }

// Free returns the bytes available on the file system of the store.
func (m Metrics) Free() (uint64, error) { return m.store.dir.free() }

// Collectors returns the store's metrics and raft's. If a process opens several stores, the most
// recently opened one collects raft's metrics of all.
func (m Metrics) Collectors() []prometheus.Collector {
	free := prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "signet_raft_free_bytes", Help: "Free space on the file system that contains the Raft log."}, func() float64 {
		free, _ := m.Free() // 0 on an error
		return float64(free)
	})
	return []prometheus.Collector{free, m.peersUnreachable(), m.store.metrics.Current}
}

// peersUnreachable has a series for each other member. The leader calls all members regularly. Other nodes call only the
// leader, unless their lease renewals fail.
func (m Metrics) peersUnreachable() prometheus.Collector {
	desc := prometheus.NewDesc("signet_peer_unreachable", "1 while this node's requests to another node's cluster port keep failing.",
		[]string{"node_id", "address", "cause"}, nil)
	return prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		memberList := m.store.MemberList()
		if memberList == nil {
			return
		}
		for _, member := range memberList.Members {
			if member.Removed || member.NodeID == m.store.identity.NodeID {
				continue
			}
			value, cause := 0.0, ""
			if o := m.store.peers.outages.of(member.NodeID); o.lasting(time.Now()) {
				value, cause = 1, o.latest.Cause
			}
			out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, member.NodeID, member.Address, cause)
		}
	})
}

// LegacyCollector returns raft's metrics under the library's names.
func (m Metrics) LegacyCollector() prometheus.Collector { return m.store.metrics.Legacy }
