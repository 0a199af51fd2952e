package api

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

type healthOnlyKey struct{}

// WithHealthOnly marks the context of a connection that exceeds the connection limit. Such a
// connection serves one request, which must be for sys/health or sys/seal-status.
func WithHealthOnly(ctx context.Context) context.Context {
	return context.WithValue(ctx, healthOnlyKey{}, true)
}

var errTooManyConnections = errs.New(http.StatusServiceUnavailable, wire.Overloaded, "too many connections are open, here or from this address: close some, try again shortly, or raise the listener's max_connections or max_connections_per_source")

// checkHealthOnly enforces the restrictions of [WithHealthOnly].
func (rq *request) checkHealthOnly() error {
	if rq.r.Context().Value(healthOnlyKey{}) == nil {
		return nil
	}
	rq.w.Header().Set("Connection", "close")
	if rq.origin.Path == "sys/health" || rq.origin.Path == "sys/seal-status" {
		return nil
	}
	return errTooManyConnections
}
