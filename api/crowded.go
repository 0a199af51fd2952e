package api

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

type healthAlone struct{}

// ForHealthAlone marks the context of a connection for which there was no room: only
// sys/health and sys/seal-status are answered on it, once.
func ForHealthAlone(ctx context.Context) context.Context {
	return context.WithValue(ctx, healthAlone{}, true)
}

var errCrowded = errs.New(http.StatusServiceUnavailable, wire.Overloaded, "too many connections are open, here or from this address: close some, or try again shortly")

// crowded refuses what is not answered on such a connection, and ends it.
func (rq *request) crowded() error {
	if rq.r.Context().Value(healthAlone{}) == nil {
		return nil
	}
	rq.w.Header().Set("Connection", "close")
	if rq.origin.Path == "sys/health" || rq.origin.Path == "sys/seal-status" {
		return nil
	}
	return errCrowded
}
