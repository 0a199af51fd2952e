package api

import (
	"io"
	"net/http"
	"time"
)

// beforeBody comes when the caller is known, and before any of the body is read: it
// refuses whoever may do nothing at all at the path.
func (rq *request) beforeBody() error {
	if rq.call != nil {
		rq.call.Client = rq.r.Context()
	}
	switch {
	case rq.r.Body == nil || rq.r.Body == http.NoBody:
		if rq.route.timeout > quick {
			rq.mayTakeLong()
		}
	case rq.route.body == 0: // net/http reads a little of it before the answer, which may not wait for it for ever
	case rq.call != nil && rq.held == nil:
		return rq.s.kms.Core.CheckPath(rq.call, rq.route.action)
	}
	return nil
}

// Many clients read the answer only when they have sent the whole body, and lose it when
// the connection is closed before. So what is left of a refused one is read and thrown
// away, within these limits.
const (
	mostSkipped = callersBody
	drainTime   = 5 * time.Second
	// mostDrained is the longest rest that net/http may read so that the connection can be
	// used again.
	mostDrained = 16 << 10
	// streamDrainTime is drainTime for HTTP/2. It is short because Go's client stops sending
	// at a refusal and waits for the end of the stream.
	streamDrainTime = 100 * time.Millisecond
)

// leaveBody prepares for a refusal whose body was not read whole: over HTTP/1 a
// connection on which more than a little is to come ends with the answer. HTTP/2 has
// other requests on it, and resets the stream alone, a moment later: curl 7.88 drops the
// text of an answer that arrives together with the reset.
func (rq *request) leaveBody() {
	if rq.wasRead || rq.r.Body == nil || rq.r.Body == http.NoBody {
		return
	}
	if n := rq.r.ContentLength; rq.r.ProtoMajor != 1 {
		rq.drains = n < 0 || n > smallBody
	} else if n < 0 || n > mostDrained {
		rq.w.Header().Set("Connection", "close") // without it net/http reads of the rest before it answers
		rq.drains = true
	}
}

// drain reads on after the answer was written, if leaveBody said so.
func (rq *request) drain() {
	if !rq.drains {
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
	_, _ = io.CopyN(io.Discard, rq.r.Body, mostSkipped)
}
