package members

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
)

// Collector returns the metrics of the members' problems. The leader reports them for the other members, because a node
// without a lease cannot check the scraper's token.
func (s *Service) Collector() prometheus.Collector {
	unreachable := s.leaderUnreachable()
	stalled := s.nodeStalled()
	return prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		unreachable.Collect(out)
		stalled.Collect(out)
	})
}

func (s *Service) nodeStalled() prometheus.Collector {
	desc := prometheus.NewDesc("signet_node_stalled",
		"1 if a node can't write the log or backup that the cause label names. The leader also reports this for the other nodes.",
		[]string{"node_id", "cause"}, nil)
	return prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		self := s.store.Identity().NodeID
		own := s.replica.Stalls()
		for _, stall := range s.replica.KnownStalls() {
			value := 0.0
			if slices.Contains(own, stall) {
				value = 1
			}
			out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, self, stall.Cause)
		}

		members := s.autopilot.published.Load()
		if members == nil {
			return
		}
		for _, m := range *members {
			if m.NodeID == self || m.Status == nil {
				continue
			}
			for _, stall := range m.Status.Stalls {
				out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, 1, m.NodeID, stall.Cause)
			}
		}
	})
}

func (s *Service) leaderUnreachable() prometheus.Collector {
	desc := prometheus.NewDesc("signet_leader_unreachable", "1 on the leader while another node has no lease because it cannot reach the leader.",
		[]string{"node_id", "address", "cause"}, nil)
	return prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		members := s.autopilot.published.Load()
		if members == nil {
			return
		}
		for _, m := range *members {
			if m.Leader || m.Status == nil {
				continue
			}
			value := 0.0
			if m.Status.LeaseCause != "" {
				value = 1
			}
			out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, m.NodeID, s.cfg.Store.Address, m.Status.LeaseCause)
		}
	})
}
