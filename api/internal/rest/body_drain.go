package rest

import (
	"io"
	"net/http"
	"time"
)

// beforeBody runs between authentication and reading the body. It refuses to read the body of a
// caller who has no capability on the path.
func (rq *Request) beforeBody() error {
	switch {
	case rq.HTTP.Body == nil || rq.HTTP.Body == http.NoBody:
		if rq.Route.HandledAsWrite() {
			rq.ClearReadDeadline()
		}
	case rq.Route.Body == NoBody: // the route ignores the body, but net/http still reads it, so keep the read deadline
	case rq.Call != nil && rq.keptBody == nil:
		return rq.Server.KMS.Core.CheckPath(rq.Call, rq.Route.Operation)
	}
	return nil
}

// Limits on draining, which reads and discards the rest of a refused request's body. Many clients
// read the response only after sending the whole body, so they would miss the error if we closed
// the connection during the upload. Sizes are in bytes.
const (
	maxDrain  = DataBody
	drainTime = 5 * time.Second
	// maxKeepAliveDrain is the largest unread body that we let net/http consume to keep the
	// connection open.
	maxKeepAliveDrain = 16 << 10
	// streamDrainTime replaces drainTime for HTTP/2. Go's client stops sending when it sees an
	// error status, and then waits for the stream to end. A long drain would only delay that
	// client.
	streamDrainTime = 100 * time.Millisecond
)

// AbandonBody prepares to refuse a request whose body was not fully read. If the body may be long,
// it arranges for the rest to be drained after the response.
//
// Over HTTP/1, the connection is closed after the drain. Over HTTP/2, only the stream is reset. The
// drain delays that reset, because curl 7.88 drops a response body that arrives together with a
// reset.
func (rq *Request) AbandonBody() {
	if rq.bodyRead || rq.HTTP.Body == nil || rq.HTTP.Body == http.NoBody {
		return
	}
	if n := rq.HTTP.ContentLength; rq.HTTP.ProtoMajor != 1 {
		rq.needsDrain = n < 0 || n > smallBody
	} else if n < 0 || n > maxKeepAliveDrain {
		rq.W.Header().Set("Connection", "close") // otherwise net/http reads more of the body before responding
		rq.needsDrain = true
	}
}

// drain discards the rest of the body after the response, if abandonBody requested it.
func (rq *Request) drain() {
	if !rq.needsDrain {
		return
	}
	limit := drainTime
	if rq.HTTP.ProtoMajor != 1 {
		limit = streamDrainTime
	}
	control := http.NewResponseController(rq.W)
	if control.SetReadDeadline(time.Now().Add(limit)) != nil || control.Flush() != nil {
		return
	}
	_, _ = io.CopyN(io.Discard, rq.HTTP.Body, maxDrain)
}
