package rest

import (
	"cmp"
	"net/http"
	"reflect"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/signet-kms/signet/client/wire"
)

// unrouted is the operation label for requests refused before routing.
const unrouted = "unrouted"

// Metric labels for failures whose responses carry no error code. "unauthorized" and
// "insufficient_scope" mean that the jwt/authorize route rejected an end user's JWT. If that route
// rejects the gateway's own token instead, the label is the usual error code.
const (
	outcomeAborted           wire.Code = "aborted"
	OutcomeUnauthorized      wire.Code = "unauthorized"
	OutcomeInsufficientScope wire.Code = "insufficient_scope"
)

// metrics holds the server's sets of metrics: the full one for an unsealed node, and a small one
// that a sealed node serves without authentication.
type metrics struct {
	requests  *prometheus.CounterVec
	durations *prometheus.HistogramVec
	open      http.Handler
	current   http.Handler // open without the legacy names, which promtool rejects
	sealed    http.Handler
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
	m.open = promhttp.HandlerFor(prometheus.Gatherers{open, legacy}, promhttp.HandlerOpts{})
	m.current = promhttp.HandlerFor(open, promhttp.HandlerOpts{})
	m.sealed = promhttp.HandlerFor(sealed, promhttp.HandlerOpts{})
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

type metricsQuery struct {
	Legacy Param `json:"legacy" type:"boolean" default:"true"`  // Include the metrics under their legacy names.
	Format Param `json:"format" enum:"prometheus" api:"compat"` // The format, of which there is only one.
}

// MetricsHandler serves the Prometheus metrics. Unless PublicMetrics is set, the caller needs the
// read capability on sys/metrics. A sealed node cannot check tokens, so it serves a reduced set to
// anyone.
func MetricsHandler() Handler {
	return Direct(serveMetrics, RawResponse("text/plain")).WithQuery(reflect.TypeFor[metricsQuery]())
}

func serveMetrics(rq *Request) error {
	q := QueryOf[metricsQuery](rq)
	legacy := q.Legacy.Bool()
	if slices.Contains(rq.query(), parameter{name: "format", value: "prometheus"}) {
		q.Format.Text()
	}
	m := rq.Server.metrics
	if rq.Server.KMS.Sealing.Sealed() {
		rq.Server.KMS.Core.Count("sys/metrics")
		rq.serveText(m.sealed)
		return nil
	}
	if rq.Server.Config.PublicMetrics {
		rq.Server.KMS.Core.Count("sys/metrics")
	} else if err := rq.mayReadMetrics(); err != nil {
		return err
	}
	if legacy.Or(true) {
		rq.serveText(m.open)
	} else {
		rq.serveText(m.current)
	}
	return nil
}

func (rq *Request) mayReadMetrics() error {
	rq.Origin.Path = "sys/metrics"
	err := rq.Begin(true)
	if err == nil {
		err = rq.Server.KMS.Core.Authenticate(rq.Call, cmp.Or(TokenOf(rq.HTTP), sessionTokenOf(rq.HTTP)))
	}
	if err == nil {
		err = rq.Server.KMS.Core.LimitToken(rq.Call)
	}
	if err == nil {
		err = rq.Server.KMS.Sys.MayReadMetrics(rq.Call)
	}
	return err
}

func (rq *Request) serveText(h http.Handler) {
	rq.W.Header().Del("Content-Type")
	if warning := rq.unreadParameters(); warning != "" {
		rq.W.Header().Add(wire.HeaderWarning, warning)
	}
	h.ServeHTTP(rq.W, rq.HTTP)
}
