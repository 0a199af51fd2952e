//go:build linux || darwin

package main

import (
	"fmt"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// keyHealth is the state of one socket's key.
type keyHealth struct {
	version int       // the one in use, or 0
	read    time.Time // the last successful read; zero if there was none
	err     error
}

// monitor serves the metrics and the probes. Neither asks Signet.
type monitor struct {
	registry *prometheus.Registry
	calls    *prometheus.CounterVec
	duration *prometheus.HistogramVec
	keys     []func() (line string, ready bool) // complete before the handler runs
}

func newMonitor() *monitor {
	r := prometheus.NewRegistry()
	r.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return &monitor{
		registry: r,
		calls: promauto.With(r).NewCounterVec(prometheus.CounterOpts{
			Name: "signet_kube_calls_total", Help: "Calls from kube-apiserver, by outcome: ok or failed.",
		}, []string{"call", "outcome"}),
		duration: promauto.With(r).NewHistogramVec(prometheus.HistogramOpts{
			Name: "signet_kube_call_duration_seconds", Help: "Time taken to respond to a call from kube-apiserver.",
			Buckets: prometheus.ExponentialBuckets(0.001, 4, 9),
		}, []string{"call"}),
	}
}

func (m *monitor) observe(call string, err error, took time.Duration) {
	ok, failed := m.calls.WithLabelValues(call, "ok"), m.calls.WithLabelValues(call, "failed") // both exist, so that the first failure is an increase
	if err == nil {
		ok.Inc()
	} else {
		failed.Inc()
	}
	m.duration.WithLabelValues(call).Observe(took.Seconds())
}

// add includes a key in the metrics and in /readyz.
func (m *monitor) add(use string, key keyName, health func() keyHealth) {
	gauge := func(name, help string, value func(keyHealth) int64) {
		options := prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: prometheus.Labels{"use": use}}
		promauto.With(m.registry).NewGaugeFunc(options, func() float64 { return float64(value(health())) })
	}
	gauge("signet_kube_key_version", "The version that signs or encrypts.", func(h keyHealth) int64 { return int64(h.version) })
	gauge("signet_kube_key_read_timestamp_seconds", "Time at which the key was last read from Signet.",
		func(h keyHealth) int64 { return max(h.read.Unix(), 0) })
	gauge("signet_kube_key_ready", "1 if the key can be used.", func(h keyHealth) int64 {
		if h.err != nil {
			return 0
		}
		return 1
	})
	m.keys = append(m.keys, func() (string, bool) {
		h := health()
		if h.err != nil {
			return fmt.Sprintf("%s: %v", use, h.err), false
		}
		return fmt.Sprintf("%s: ok, version %d of %s", use, h.version, key), true
	})
}

func (m *monitor) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{}))
	// Liveness ignores Signet: a restart mends nothing there.
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		code, text := http.StatusOK, ""
		for _, describe := range m.keys {
			line, ready := describe()
			if text += line + "\n"; !ready {
				code = http.StatusServiceUnavailable
			}
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.WriteHeader(code)
		fmt.Fprint(w, text)
	})
	return mux
}
