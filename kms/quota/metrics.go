package quota

import (
	"github.com/prometheus/client_golang/prometheus"
)

// quotaCollector exports refusal counts by quota. It reports only existing quotas, which bounds the
// number of label values.
type quotaCollector struct {
	s    *Service
	desc *prometheus.Desc
}

// Collector returns the collector for signet_rate_limited_total.
func (s *Service) Collector() prometheus.Collector {
	return &quotaCollector{s, prometheus.NewDesc("signet_rate_limited_total",
		"Requests rejected by each rate limit since it was changed or the node was unsealed.", []string{"quota"}, nil)}
}

// Describe implements prometheus.Collector.
func (q *quotaCollector) Describe(ch chan<- *prometheus.Desc) { ch <- q.desc }

// Collect implements prometheus.Collector.
func (q *quotaCollector) Collect(ch chan<- prometheus.Metric) {
	v := q.s.replica.View()
	if v == nil || quotasOf(v) == nil {
		return
	}
	for _, l := range quotasOf(v).all() {
		ch <- prometheus.MustNewConstMetric(q.desc, prometheus.CounterValue, float64(l.refused.Load()), l.quota.Name)
	}
}
