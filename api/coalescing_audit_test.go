package api

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

// No rate limit counts a refused batch, so only the throttle keeps its records from filling the disk.
func TestRefusedCoalescingIsThrottledInTheAuditLog(t *testing.T) {
	t.Parallel()
	p := newBatchTester(t)
	token := p.create(rootToken, fields{"policies": "p"})
	p.must("sys/quotas/rate-limit/one", fields{"rate": 1, "interval": "24h", "per": "token", "path": "transit"})
	const requests = 500
	for range requests {
		if got := from(p.Server, loopback, "POST", "/v1/transit/sign/k", inputs(2), wire.HeaderToken, token, wire.HeaderCoalesce, wire.CoalesceBatch); got.Code != 400 {
			t.Fatalf("%d %s", got.Code, got.Body)
		}
	}
	if n := strings.Count(p.auditLog(), "transit/sign/k"); n >= requests {
		t.Errorf("%d requests left %d records", requests, n)
	}
}
