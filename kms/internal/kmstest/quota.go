package kmstest

import (
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// Quota describes a rate limit for WriteQuota, in plain Go types.
type Quota struct {
	Name, Path, Per string
	Rate            float64
	Interval, Block time.Duration
}

// WriteQuota creates or updates a rate limit.
func (n *Node) WriteQuota(q Quota) error {
	n.T.Helper()
	return n.Quota.Write(n.T.Context(), n.RootCall("sys/quotas/rate-limit/"+q.Name), q.Name, wire.QuotaRequest{
		Path: wire.StringOf(q.Path), Per: wire.StringOf(q.Per), Rate: wire.FloatOf(q.Rate),
		Interval: wire.DurationOf(q.Interval), BlockInterval: wire.DurationOf(q.Block),
	})
}

// MustWriteQuota is like WriteQuota, but fails the test on error.
func (n *Node) MustWriteQuota(q Quota) {
	n.T.Helper()
	if err := n.WriteQuota(q); err != nil {
		n.T.Fatal(err)
	}
}
