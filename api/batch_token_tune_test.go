package api

import (
	"testing"

	"github.com/signet-kms/signet/audit"
)

func TestBatchTokenObeysALimitSetMeanwhile(t *testing.T) {
	t.Parallel()
	p := newBatchTester(t)
	p.meanwhile(audit.TypeRequest, "POST", "sys/auth/token/tune", fields{"max_lease_ttl": "1m"})
	p.as(rootToken, batchCreate, batchFields(fields{"ttl": "1h"})).ok().has("auth.lease_duration", "60")
}
