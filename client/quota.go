package client

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

const quotaPath = "sys/quotas/rate-limit"

// Quota is a rate limit. A request must be within every quota that covers its path.
type Quota struct {
	// Path selects the requests to limit. An empty path covers all requests. A mount or path covers
	// itself and everything below it. A trailing "*" matches any suffix.
	Path string
	// PerToken counts requests per token, after authentication. By default they are counted per
	// source address, before authentication.
	PerToken bool
	// PerApplication counts requests per application, across all its tokens, and cannot be combined
	// with PerToken. Callers without an application are exempt from such a quota.
	PerApplication bool
	// Rate is the number of requests allowed per interval, and also the burst size. The allowance
	// refills continuously, so after an idle period almost 2*Rate requests can pass in one
	// interval.
	Rate float64
	// Interval is the period that Rate refers to, from 1 ms to 24 h. The default is 1 s.
	Interval time.Duration
	// Block is the penalty for exceeding the limit: for this long, the quota rejects all of the
	// caller's requests that Path covers.
	Block time.Duration
	// CountItems counts each item of a batch as a request. By default a batch counts once. Older
	// nodes ignore it, so WriteQuota reads such a limit back, and fails if it lacks the setting.
	CountItems bool
}

// ListQuotas returns the names of all rate limits.
func (s Sys) ListQuotas(ctx context.Context) ([]string, error) {
	return list(ctx, s.c, quotaPath)
}

// ReadQuota returns a rate limit, or an error that matches [ErrNotFound].
func (s Sys) ReadQuota(ctx context.Context, name string) (wire.QuotaData, error) {
	path, err := join(quotaPath, name)
	if err != nil {
		return wire.QuotaData{}, err
	}
	return fetch[wire.QuotaData](ctx, s.c, call{method: http.MethodGet, path: path})
}

// WriteQuota creates or replaces a rate limit. Once it returns, the limit applies to every new
// request.
func (s Sys) WriteQuota(ctx context.Context, name string, q Quota) error {
	body := wire.QuotaRequest{Path: wire.StringOf(q.Path), Rate: wire.FloatOf(q.Rate)}
	switch {
	case q.PerToken && q.PerApplication:
		return errors.New("a quota cannot be both per token and per application")
	case q.PerToken:
		body.Per = wire.StringOf(wire.QuotaPerToken)
	case q.PerApplication:
		body.Per = wire.StringOf(wire.QuotaPerApplication)
	}
	if q.Interval != 0 {
		body.Interval = wire.DurationOf(q.Interval)
	}
	if q.Block != 0 {
		body.BlockInterval = wire.DurationOf(q.Block)
	}
	if q.CountItems {
		body.CountItems = wire.BoolOf(true)
	}
	return s.WriteQuotaRequest(ctx, name, body)
}

// WriteQuotaRequest is like [Sys.WriteQuota], but sends exactly the fields that are set in req.
func (s Sys) WriteQuotaRequest(ctx context.Context, name string, req wire.QuotaRequest) error {
	path, err := join(quotaPath, name)
	if err != nil {
		return err
	}
	if err := s.c.run(ctx, call{method: http.MethodPut, path: path, mutates: true, body: req}); err != nil || !req.CountItems.Value {
		return err
	}
	if stored, err := s.ReadQuota(ctx, name); err == nil && !stored.CountItems { // the caller need not be allowed to read
		return errors.New("the rate limit was saved, but it counts each batch as one request because the node is " +
			"too old to count items; upgrade the node and write the limit again")
	}
	return nil
}

// DeleteQuota removes a rate limit if it exists.
func (s Sys) DeleteQuota(ctx context.Context, name string) error {
	path, err := join(quotaPath, name)
	if err != nil {
		return err
	}
	return s.c.run(ctx, call{method: http.MethodDelete, path: path, mutates: true})
}
