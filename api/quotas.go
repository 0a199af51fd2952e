package api

// limitSource applies the rate limits for the source address. It runs before authentication, so
// that a request over the limit costs only a map lookup.
func (s *Server) limitSource(rq *request) error {
	o := rq.origin
	if o.Path == "/metrics" {
		o.Path = "sys/metrics"
	}
	if o.Path == "sys/metrics" && s.cfg.PublicMetrics {
		return nil
	}
	return s.kms.Quota.LimitSource(o)
}
