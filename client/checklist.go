package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// Checklist returns what is left to do before the cluster is ready for production. Servers up to 0.7.0 have no such
// route.
func (s Sys) Checklist(ctx context.Context) (wire.Checklist, error) {
	return fetch[wire.Checklist](ctx, s.c, call{method: http.MethodGet, path: "sys/checklist"})
}
