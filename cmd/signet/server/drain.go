//go:build linux || darwin

package server

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/kms"
)

const (
	// drainTimeout is how long in-flight requests get to finish at shutdown.
	drainTimeout = 15 * time.Second
	// lameDuckPeriod is how long a cluster node keeps serving after shutdown begins. During this
	// time its responses tell clients to go elsewhere. Closing a connection without notice would
	// lose a request already in transit.
	lameDuckPeriod = time.Second
)

// drain shuts the node down without failing client requests. It announces the shutdown, transfers
// leadership and keeps serving while clients move away. It then stops accepting connections and
// finishes in-flight requests. Throughout, the node keeps its serving lease and forwards writes to
// the leader. A fatal error aborts the drain and is returned.
func drain(logger hclog.Logger, service *kms.Service, server *api.Server, web *http.Server, fatal <-chan error) error {
	server.Drain()
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
	defer cancel()
	finished := make(chan struct{})
	go func() {
		defer close(finished)
		finishRequests(ctx, logger, service, web)
	}()
	select {
	case err := <-fatal:
		_ = web.Close()
		cancel()
		<-finished
		return err
	case <-finished:
	}
	select {
	case err := <-fatal: // one of the last requests caused a fatal error
		return err
	default:
		return nil
	}
}

// finishRequests transfers leadership and waits for in-flight requests until ctx is done.
func finishRequests(ctx context.Context, logger hclog.Logger, service *kms.Service, web *http.Server) {
	if service.Core.Replica.HasPeers() {
		left := time.After(lameDuckPeriod)
		service.Members.StepDown(ctx)
		select {
		case <-left:
		case <-ctx.Done():
		}
	}
	service.Hurry()
	if err := web.Shutdown(ctx); err != nil && !errors.Is(err, context.Canceled) {
		logger.Warn("closing connections whose requests did not finish in time", "error", err)
		_ = web.Close()
	}
}
