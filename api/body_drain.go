package api

import (
	"io"
	"net/http"
	"time"
)

// beforeBody runs between authentication and reading the body. It refuses to read the body of a
// caller who has no capability on the path.
func (rq *request) beforeBody() error {
	if rq.call != nil {
		rq.call.Client = rq.r.Context()
	}
	switch {
	case rq.r.Body == nil || rq.r.Body == http.NoBody:
		if rq.route.timeout > quick {
			rq.clearReadDeadline()
		}
	case rq.route.body == 0: // keep the deadline: net/http reads part of an unused body before responding
	case rq.call != nil && rq.held == nil:
		return rq.s.kms.Core.CheckPath(rq.call, rq.route.action)
	}
	return nil
}

// Many clients read the response only after sending the whole body, and lose it if the connection
// closes first. So the rest of a refused body is read and discarded, within these limits.
const (
	maxDrain  = dataBody
	drainTime = 5 * time.Second
	// maxKeepAliveDrain is the largest unread body that we let net/http consume to keep the
	// connection open.
	maxKeepAliveDrain = 16 << 10
	// streamDrainTime is drainTime for HTTP/2. It is short because Go's client stops sending
	// at a refusal and waits for the end of the stream.
	streamDrainTime = 100 * time.Millisecond
)

// abandonBody prepares to refuse a request whose body was not fully read. Over HTTP/1, a long
// remainder closes the connection. Over HTTP/2 only the stream is reset, after a short delay: curl
// 7.88 drops a response body that arrives together with the reset.
func (rq *request) abandonBody() {
	if rq.bodyRead || rq.r.Body == nil || rq.r.Body == http.NoBody {
		return
	}
	if n := rq.r.ContentLength; rq.r.ProtoMajor != 1 {
		rq.needsDrain = n < 0 || n > smallBody
	} else if n < 0 || n > maxKeepAliveDrain {
		rq.w.Header().Set("Connection", "close") // otherwise net/http reads more of the body before responding
		rq.needsDrain = true
	}
}

// drain discards the rest of the body after the response, if abandonBody requested it.
func (rq *request) drain() {
	if !rq.needsDrain {
		return
	}
	limit := drainTime
	if rq.r.ProtoMajor != 1 {
		limit = streamDrainTime
	}
	control := http.NewResponseController(rq.w)
	if control.SetReadDeadline(time.Now().Add(limit)) != nil || control.Flush() != nil {
		return
	}
	_, _ = io.CopyN(io.Discard, rq.r.Body, maxDrain)
}
