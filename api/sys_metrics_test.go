package api_test

import (
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
)

func TestRaftMetricsAreThere(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	resp := root.Get("/metrics")

	for _, name := range []string{"raft_", "signet_requests_total", "signet_audit_records_total", "go_goroutines"} {
		resp.WantBodyContains(name)
	}

	root.Put("sys/seal", nil).WantStatus(204)
	resp = root.Anonymous().Get("/metrics")
	resp.WantBodyContains("signet_sealed 1")
	resp.WantBodyOmits("signet_requests_total")
}

func TestEmptyListCountsAsASuccess(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.List("jwt/issuers")
	root.Get("sys/policies/acl?list=true&after=zz")
	metrics := root.Get("sys/metrics")
	metrics.WantBodyOmits(`code="not_found"`)
	metrics.WantBodyContains(`code="",operation="jwt/issuers/list"} 1`)
}
