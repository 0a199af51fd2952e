package api

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// Connection is what the listener knows of a connection. It must not change once a request has been read.
type Connection struct {
	// HealthOnly marks a connection that exceeds the connection limit. It serves one request, which must
	// be for sys/health or sys/seal-status.
	HealthOnly bool
	// Proxied marks a connection that began with a PROXY header, or whose peer is listed as sending one.
	Proxied bool
}

type connectionKey struct{}

// WithConnection returns the context for the requests of c.
func WithConnection(ctx context.Context, c *Connection) context.Context {
	return context.WithValue(ctx, connectionKey{}, c)
}

func connectionOf(r *http.Request) Connection {
	if c, ok := r.Context().Value(connectionKey{}).(*Connection); ok {
		return *c
	}
	return Connection{}
}

var errTooManyConnections = errs.New(http.StatusServiceUnavailable, wire.Overloaded, "too many connections are open, here or from this address: close some, try again shortly, or raise the listener's max_connections or max_connections_per_source")

// checkHealthOnly enforces Connection.HealthOnly.
func (rq *request) checkHealthOnly() error {
	if !connectionOf(rq.r).HealthOnly {
		return nil
	}
	rq.w.Header().Set("Connection", "close")
	if rq.origin.Path == "sys/health" || rq.origin.Path == "sys/seal-status" {
		return nil
	}
	return errTooManyConnections
}
