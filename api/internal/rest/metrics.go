package rest

import (
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/signet-kms/signet/client/wire"
)

// unrouted is the operation label for requests refused before routing.
const unrouted = "unrouted"

// outcomeAborted is the metric label for a response that was cut off, and so has no error code.
const outcomeAborted wire.Code = "aborted"

// metrics holds the server's sets of metrics: the full one for an unsealed node, and a small one
// that a sealed node serves without authentication.
type metrics struct {
	requests  *prometheus.CounterVec
	durations *prometheus.HistogramVec
	sets      [AllMetrics + 1]http.Handler // by MetricSet
}

func newMetrics(cfg Config) *metrics {
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "signet_requests_total", Help: "API requests, by operation and error code. The code is empty for a successful request.",
		}, []string{"operation", "code"}),
		durations: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "signet_request_duration_seconds", Help: "Time taken to handle an API request.",
			Buckets: []float64{.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .5, 2.5, 10},
		}, []string{"operation"}),
	}
	public, private := cfg.Service.Collectors()
	if expiry := cfg.CertificateExpiry; expiry != nil { // this metric can be public, because every TLS handshake reveals the expiry
		public = append(public, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "signet_tls_certificate_expiry_timestamp_seconds", Help: "When the first certificate in the API's TLS certificate chain expires.",
		}, func() float64 { return float64(expiry().Unix()) }))
	}
	sealed, open := prometheus.NewRegistry(), prometheus.NewRegistry()
	sealed.MustRegister(public...)
	open.MustRegister(public...)
	open.MustRegister(private...)
	open.MustRegister(cfg.Service.Sealing.SealTokenCollector())
	open.MustRegister(m.requests, m.durations, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if refused := cfg.RefusedConnections; refused != nil {
		open.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "signet_connections_refused_total", Help: "Connections that were rejected because the client's address had too many open connections.",
		}, func() float64 { return float64(refused()) }))
	}
	legacy := prometheus.NewRegistry()
	legacy.MustRegister(cfg.Service.Sys.LegacyCollector())
	m.sets[AllMetrics] = promhttp.HandlerFor(prometheus.Gatherers{open, legacy}, promhttp.HandlerOpts{})
	m.sets[CurrentMetrics] = promhttp.HandlerFor(open, promhttp.HandlerOpts{})
	m.sets[SealedMetrics] = promhttp.HandlerFor(sealed, promhttp.HandlerOpts{})
	return m
}

// observeFunc counts one request; code is "" for a success.
type observeFunc func(d time.Duration, code wire.Code)

// observer returns the observeFunc for an operation. It looks up the success counter once, because
// a lookup per request would double the cost of counting.
func (m *metrics) observer(operation string) observeFunc {
	ok, duration := m.requests.WithLabelValues(operation, ""), m.durations.WithLabelValues(operation)
	return func(d time.Duration, code wire.Code) {
		duration.Observe(d.Seconds())
		if code == "" {
			ok.Inc()
			return
		}
		m.requests.WithLabelValues(operation, string(code)).Inc()
	}
}

// MetricSet selects the metrics of a response.
type MetricSet int

const (
	SealedMetrics  MetricSet = iota // the few that anyone may read
	CurrentMetrics                  // all but the legacy names, which promtool rejects
	AllMetrics
)

// SendMetrics responds with a set of metrics, in the Prometheus text format.
func (rq *Request) SendMetrics(set MetricSet) {
	rq.W.Header().Del("Content-Type")
	if warning := rq.unreadParameters(); warning != "" {
		rq.W.Header().Add(wire.HeaderWarning, warning)
	}
	rq.Server.metrics.sets[set].ServeHTTP(rq.W, rq.HTTP)
}
