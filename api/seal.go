package api

import (
	"context"
	"net/http"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

func migrateSeal(rq *request, in *wire.MigrateSealRequest) (*wire.SealMigration, error) {
	ctx, cancel := rq.wrappingContext(rq.r.Context())
	defer cancel()
	done, err := rq.s.kms.Sealing.MigrateSeal(ctx, rq.call, in.To)
	if err != nil {
		return nil, err
	}
	out := &wire.SealMigration{Type: done.Type, Revision: done.Revision, Wrappings: []wire.SealWrapping{}}
	for _, w := range done.Wrapped {
		out.Wrappings = append(out.Wrappings, wire.SealWrapping{Type: w.Type, Name: w.Name, Version: w.Version})
	}
	return out, nil
}

// wrappingContext is the context of a request that wraps the root key: it has the route's
// time plus the time that the configured seals may take.
func (rq *request) wrappingContext(client context.Context) (context.Context, context.CancelFunc) {
	limit := rq.route.timeout + rq.s.kms.Sealing.MaxWrapTime()
	_ = http.NewResponseController(rq.w).SetWriteDeadline(time.Now().Add(limit + writeTimeout)) // without it, the server's own holds
	return context.WithTimeout(client, limit)
}
