package transit

import (
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/signet-kms/signet/kms/state/mounts"
)

// mountCounts counts requests by mount. Its keys are UUIDs, so a mount that moves keeps its count.
type mountCounts struct{ byUUID sync.Map }

func (c *mountCounts) of(m *mounts.Mount) *atomic.Uint64 {
	n, ok := c.byUUID.Load(m.UUID)
	if !ok {
		n, _ = c.byUUID.LoadOrStore(m.UUID, new(atomic.Uint64))
	}
	return n.(*atomic.Uint64)
}

// Collector returns the metrics that have a series for each transit mount.
func (s *Service) Collector() prometheus.Collector {
	keys := prometheus.NewDesc("signet_mount_keys", "Number of keys in the transit mount, excluding deleted keys.",
		[]string{"mount"}, nil)
	requests := prometheus.NewDesc("signet_mount_requests_total",
		"Requests to this node to use a key in the transit mount, including rejected requests.", []string{"mount"}, nil)
	return &mountCollector{s, keys, requests}
}

type mountCollector struct {
	s              *Service
	keys, requests *prometheus.Desc
}

// Describe implements prometheus.Collector.
func (c *mountCollector) Describe(to chan<- *prometheus.Desc) { to <- c.keys; to <- c.requests }

// Collect implements prometheus.Collector.
func (c *mountCollector) Collect(to chan<- prometheus.Metric) {
	v := c.s.replica.View()
	if v == nil {
		return
	}
	for _, m := range v.Mounts().All() {
		if m.Deleted != 0 {
			c.s.requests.byUUID.Delete(m.UUID)
		} else if m.Type == mounts.TransitMount {
			to <- prometheus.MustNewConstMetric(c.keys, prometheus.GaugeValue, float64(len(v.KeyNames(m.UUID))), m.Name())
			to <- prometheus.MustNewConstMetric(c.requests, prometheus.CounterValue, float64(c.s.requests.of(m).Load()), m.Name())
		}
	}
}
