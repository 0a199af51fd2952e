package sys

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/signet-kms/signet/kms/internal/device"
)

// deviceCollector exports the status of this node's devices. Keys aren't labels, because their number is unlimited.
type deviceCollector struct {
	status func() []device.Status

	ready, problem, active, waiting           *prometheus.Desc
	signatures, failures, overloads, restarts *prometheus.Desc
}

func newDeviceCollector(status func() []device.Status) *deviceCollector {
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc(name, help, append(labels, "device"), nil)
	}
	return &deviceCollector{
		status: status,
		ready:  desc("signet_device_ready", "1 if the device's state on this node is ready."),
		problem: desc("signet_device_problem_info",
			"Why the device is failing on this node. The series exists only during the failure.", "cause"),
		active: desc("signet_device_active_requests", "Operations that are in progress in the device."),
		waiting: desc("signet_device_waiting_requests",
			"Requests that are waiting because the device has reached max_parallel."),
		signatures: desc("signet_device_signatures_total", "Signatures from the device that passed verification."),
		failures:   desc("signet_device_failures_total", "Failed attempts to sign with the device.", "cause"),
		overloads:  desc("signet_device_overloads_total", "Requests that were rejected because the device was busy."),
		restarts:   desc("signet_device_restarts_total", "Attempts to restart the device's program after a failure."),
	}
}

func (c *deviceCollector) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{
		c.ready, c.problem, c.active, c.waiting, c.signatures, c.failures, c.overloads, c.restarts,
	} {
		out <- desc
	}
}

func (c *deviceCollector) Collect(out chan<- prometheus.Metric) {
	gauge := func(desc *prometheus.Desc, value int, labels ...string) {
		out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, float64(value), labels...)
	}
	counter := func(desc *prometheus.Desc, value uint64, labels ...string) {
		out <- prometheus.MustNewConstMetric(desc, prometheus.CounterValue, float64(value), labels...)
	}

	for _, d := range c.status() {
		ready := 0
		if d.State == device.Ready {
			ready = 1
		}
		gauge(c.ready, ready, d.Name)
		if d.Cause != "" {
			gauge(c.problem, 1, string(d.Cause), d.Name)
		}
		if d.Cause == causeNotConfigured {
			continue
		}

		gauge(c.active, d.InFlight, d.Name)
		gauge(c.waiting, d.Waiting, d.Name)
		counter(c.signatures, d.Signatures, d.Name)
		counter(c.overloads, d.Overloads, d.Name)
		counter(c.restarts, d.Restarts, d.Name)
		for _, cause := range device.Causes() { // Prometheus sees the first failure only if it has seen a zero
			counter(c.failures, d.Failures[cause], string(cause), d.Name)
		}
	}
}
