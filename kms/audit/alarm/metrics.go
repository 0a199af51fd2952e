package alarm

import "github.com/prometheus/client_golang/prometheus"

type collector struct {
	s                                                            *Service
	active, raised, events, threshold, networks, dropped, silent *prometheus.Desc
	findings, stalled, uncovered, checkpointed                   *prometheus.Desc
}

// Collector returns the metrics of the alarms. No subject that a caller can choose is a label.
func (s *Service) Collector() prometheus.Collector {
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc(name, help, labels, nil)
	}
	return &collector{
		s: s,
		active: desc("signet_alarm_active",
			"Number of subjects, such as applications or keys, for which the alarm is active on this node.", "alarm"),
		raised: desc("signet_alarm_raised_total", "Times this node raised the alarm.", "alarm"),
		events: desc("signet_alarm_events_total", "Events on this node that count toward the alarm, including denied requests that have no audit record of their own.",
			"alarm"),
		threshold: desc("signet_alarm_threshold_events", "Number of events across the cluster within five minutes that raises the alarm, if its threshold is fixed.",
			"alarm"),
		networks: desc("signet_alarm_known_networks", "Combinations of application and client network that this node has seen, which it uses to detect new networks."),
		dropped: desc("signet_alarm_dropped_networks_total",
			"Times that an application's client network wasn't recorded because the list of known networks was full."),
		silent: desc("signet_alarm_silent_peers", "Nodes whose events are missing from this node's alarms because they are down, are sealed, or run an older release."),

		findings: desc("signet_audit_open_findings",
			"Audit log integrity failures that haven't been acknowledged, by alarm and node.", "alarm", "node_id"),
		stalled: desc("signet_audit_checkpoint_stalled_seconds",
			"How long this node has been failing to create an audit checkpoint, or 0 if checkpoints succeed."),
		uncovered: desc("signet_audit_checkpoint_lag_records", "Audit records that no checkpoint covers yet, including older records that are still being added to the hash tree."),
		checkpointed: desc("signet_audit_checkpoint_timestamp_seconds",
			"When the cluster accepted this node's latest audit checkpoint. An idle node creates no new checkpoints."),
	}
}

func (c *collector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		c.active, c.raised, c.events, c.threshold, c.networks, c.dropped, c.silent, c.findings, c.stalled, c.uncovered, c.checkpointed,
	} {
		out <- d
	}
}

func (c *collector) Collect(out chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	counter := func(d *prometheus.Desc, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, value, labels...)
	}
	s := c.s
	known, _, dropped := s.networks.stats()
	gauge(c.networks, float64(known))
	counter(c.dropped, float64(dropped))
	if v := s.node.Replica.View(); v != nil {
		for k, open := range openFindings(v.State) {
			if s.enabled(k.Alarm) {
				gauge(c.findings, float64(len(open)), k.Alarm, k.Subject)
			}
		}
	}
	if t := s.ownTree(); t != nil {
		gauge(c.uncovered, max(0, float64(s.node.Audit.Committed())-float64(t.Last())))
		gauge(c.checkpointed, float64(t.Head.Time/1e9))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	gauge(c.stalled, s.stall.length().Seconds())
	gauge(c.silent, float64(s.silent))
	active := map[string]float64{}
	for k := range s.active {
		active[k.Alarm]++
	}
	for _, k := range kinds {
		if !s.enabled(k.name) {
			continue
		}
		gauge(c.active, active[k.name], k.name)
		counter(c.raised, float64(s.raised[k.name]), k.name)
		if !k.local {
			counter(c.events, float64(s.events.total(k.name)), k.name)
		}
		if threshold := s.threshold(key{Alarm: k.name}); threshold > 0 {
			gauge(c.threshold, float64(threshold), k.name)
		}
	}
}
