package members

import "github.com/prometheus/client_golang/prometheus"

// Collector returns the leader's metric of the members that cannot reach it. They cannot report that themselves, because a
// node without a lease cannot check the scraper's token.
func (s *Service) Collector() prometheus.Collector {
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
