package rest

import (
	"context"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// Connection is what the listener knows of a connection. Its exported fields must not change once a request has
// been read.
type Connection struct {
	// HealthOnly marks a connection that exceeds the connection limit. It serves one request, which must
	// be a health check.
	HealthOnly bool
	// Proxied marks a connection that began with a PROXY header, or whose peer is listed as sending one.
	Proxied bool

	pinnedAt atomic.Pointer[time.Time] // when the connection last carried a node-local request, or nil
}

type connectionKey struct{}

// WithConnection returns the context for the requests of c.
func WithConnection(ctx context.Context, c *Connection) context.Context {
	return context.WithValue(ctx, connectionKey{}, c)
}

func connectionOf(r *http.Request) *Connection {
	if c, ok := r.Context().Value(connectionKey{}).(*Connection); ok {
		return c
	}
	return &Connection{}
}

var errTooManyConnections = errs.New(http.StatusServiceUnavailable, wire.Overloaded, "too many connections are open "+
	"on this node or from this address: close some, try again shortly, or raise the listener's "+
	"max_connections or max_connections_per_source")

// checkHealthOnly enforces Connection.HealthOnly.
func (rq *Request) checkHealthOnly() error {
	if !connectionOf(rq.HTTP).HealthOnly {
		return nil
	}
	rq.W.Header().Set("Connection", "close")
	if rq.pathRule != nil && rq.pathRule.HealthCheck {
		return nil
	}
	return errTooManyConnections
}

// pinConnection makes closeIfNotServing leave the connection open after a node-local request.
func (rq *Request) pinConnection() {
	if rq.Route.NodeLocal {
		now := time.Now()
		connectionOf(rq.HTTP).pinnedAt.Store(&now)
	}
}

// closeIfNotServing closes the connection after an error response which shows that this node has stopped serving.
// A TCP load balancer moves only new connections, so a busy client would otherwise stay here while the fault lasts.
// Over HTTP/2 the header becomes a GOAWAY, which lets the connection's other requests finish.
//
// A pinned connection stays open for as long as it would have without the failed request.
func (rq *Request) closeIfNotServing(status int, code wire.Code) {
	switch code {
	case wire.Sealed, wire.NotInitialized, wire.NoLease, wire.NoLeader, wire.AuditUnavailable:
		pinnedAt := connectionOf(rq.HTTP).pinnedAt.Load()
		pinned := pinnedAt != nil && time.Since(*pinnedAt) <= idleTimeout
		if status == http.StatusServiceUnavailable && !pinned {
			rq.W.Header().Set("Connection", "close")
		}
	}
}

// HalfCloseWindow is the period at the start of a request in which an EOF is treated as a TCP
// half-close rather than a disconnect. It is shorter than typical client timeouts.
const HalfCloseWindow = 250 * time.Millisecond

// IgnoringHalfClose returns a context that is canceled when the client disconnects. Over HTTP/1, it
// ignores an early disconnect, meaning one within the given window.
//
// Some clients, such as nc -N, close their write side right after the request and then wait for the
// response. net/http reports that as a disconnect, and only its timing sets it apart from a real
// one.
func IgnoringHalfClose(r *http.Request, window time.Duration) (context.Context, context.CancelFunc) {
	if r.ProtoMajor != 1 {
		return context.WithCancel(r.Context())
	}
	began := time.Now()
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	if r.Context().Err() == nil {
		// AfterFunc's stop function is not needed, because r's context ends when the handler returns.
		context.AfterFunc(r.Context(), func() {
			if time.Since(began) >= window {
				cancel()
			}
		})
	}
	return ctx, cancel
}
