package api

// limit counts a request against the quotas of its address. It comes before the
// token, so that whoever floods a node costs it a look at a map and nothing else.
func (s *Server) limit(rq *request) error {
	o := rq.origin
	if o.Path == "/metrics" {
		o.Path = "sys/metrics"
	}
	if o.Path == "sys/metrics" && s.cfg.PublicMetrics {
		return nil
	}
	return s.kms.Quota.LimitSource(o)
}
