package sealing

import (
	"fmt"
	"iter"
	"math"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/signet-kms/signet/seal"
)

// tokenHolder is implemented by a seal.Wrapper that authenticates to its external KMS with a
// renewable token.
type tokenHolder interface {
	TokenStatus() (seal.TokenStatus, bool)
}

// sealTokens yields the configured seals that have tried to renew a token.
func (s *Service) sealTokens() iter.Seq2[seal.Wrapper, seal.TokenStatus] {
	return func(yield func(seal.Wrapper, seal.TokenStatus) bool) {
		for _, w := range s.cfg.Seals {
			if holder, ok := w.(tokenHolder); ok {
				if status, ok := holder.TokenStatus(); ok && !yield(w, status) {
					return
				}
			}
		}
	}
}

// SealTokens reports on the tokens that the configured seals use to authenticate to their external
// KMS. It returns the shortest known TTL in seconds (nil if none is known) and any warnings. It
// does not contact any KMS.
//
// Unauthenticated clients see the result. It therefore omits the seals' names, which by default
// reveal the key's path in the external KMS.
func (s *Service) SealTokens() (ttl *int64, warning string) {
	var warnings []string
	for w, status := range s.sealTokens() {
		left, expires := status.TTL()
		if seconds := int64(left / time.Second); expires && (ttl == nil || seconds < *ttl) {
			ttl = &seconds
		}
		if status.Warning != "" {
			warnings = append(warnings, fmt.Sprintf("a %s seal: %s", w.Type(), status.Warning))
		}
	}
	return ttl, strings.Join(warnings, "; ")
}

// SealTokenCollector returns a collector of metrics about the seals' tokens, labelled by seal name.
func (s *Service) SealTokenCollector() prometheus.Collector {
	desc := func(name, help string) *prometheus.Desc { return prometheus.NewDesc(name, help, []string{"seal"}, nil) }
	return &sealTokenCollector{
		service: s,
		ttl: desc("signet_seal_token_ttl_seconds",
			"Time until the token for transit auto-unseal expires, or +Inf if it doesn't expire."),
		warning: desc("signet_seal_token_warning",
			"1 if the token for transit auto-unseal will eventually expire because it can't be renewed indefinitely."),
		failures: desc("signet_seal_token_renewal_failures_total",
			"Failed attempts to renew the token for transit auto-unseal."),
	}
}

type sealTokenCollector struct {
	service                *Service
	ttl, warning, failures *prometheus.Desc
}

func (c *sealTokenCollector) Describe(out chan<- *prometheus.Desc) {
	out <- c.ttl
	out <- c.warning
	out <- c.failures
}

func (c *sealTokenCollector) Collect(out chan<- prometheus.Metric) {
	for w, status := range c.service.sealTokens() {
		ttl, warning := math.Inf(1), 0.0
		if left, ok := status.TTL(); ok {
			ttl = left.Seconds()
		}
		if status.Warning != "" {
			warning = 1
		}
		if status.Known {
			out <- prometheus.MustNewConstMetric(c.ttl, prometheus.GaugeValue, ttl, w.Name())
		}
		out <- prometheus.MustNewConstMetric(c.warning, prometheus.GaugeValue, warning, w.Name())
		out <- prometheus.MustNewConstMetric(c.failures, prometheus.CounterValue, float64(status.Failures), w.Name())
	}
}
