package api

import (
	"context"
	"net/http"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

func migrateSeal(rq *request, in *wire.MigrateSealRequest) (wire.SealMigration, error) {
	ctx, cancel := rq.wrappingContext(rq.r.Context())
	defer cancel()
	return rq.s.kms.Sealing.MigrateSeal(ctx, rq.call, in.To)
}

// wrappingContext returns the context for a request that calls an external KMS to encrypt the root
// key. It extends the route's timeout by the time allowed for the KMS calls.
func (rq *request) wrappingContext(client context.Context) (context.Context, context.CancelFunc) {
	limit := rq.route.timeout + rq.s.kms.Sealing.MaxWrapTime()
	_ = http.NewResponseController(rq.w).SetWriteDeadline(time.Now().Add(limit + writeTimeout)) // best effort: on error, the connection keeps its earlier write deadline
	return context.WithTimeout(client, limit)
}

func rotateBarrierKey(rq *request, _ *nothing) (nothing, error) {
	_, err := rq.s.kms.Sealing.RotateBarrierKey(rq.context(), rq.call)
	return nothing{}, err
}
