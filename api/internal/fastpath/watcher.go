package fastpath

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"
)

// watchAfter is how long a request runs before its connection is watched, unless somebody waits on its
// context. net/http watches from the start, which costs each request a goroutine and a system call.
const watchAfter = 50 * time.Millisecond

// watcher cancels a request's context when the client disconnects. Between start and stop, nothing else
// may read from the connection or change its buffer.
type watcher struct {
	c     *conn
	timer *time.Timer
	ended chan struct{} // receives when watch returns

	mu      sync.Mutex
	pending *requestContext // the current request's context, until its watch begins
}

// requestContext is the context of one request.
type requestContext struct {
	context.Context
	cancel  context.CancelFunc
	watcher *watcher
}

// Done begins the watch at once.
func (x *requestContext) Done() <-chan struct{} {
	x.watcher.begin(x)
	return x.Context.Done()
}

// start returns the context for a new request. The caller must call stop.
func (w *watcher) start() *requestContext {
	x := &requestContext{watcher: w}
	x.Context, x.cancel = context.WithCancel(w.c.base)
	w.mu.Lock()
	w.pending = x
	w.mu.Unlock()
	if w.timer == nil {
		w.ended = make(chan struct{})
		w.timer = time.AfterFunc(watchAfter, func() { w.begin(nil) })
	} else {
		w.timer.Reset(watchAfter)
	}
	return x
}

// begin begins the watch for x, or for the current request if x is nil. It does nothing if that watch has
// begun, or the request is over.
func (w *watcher) begin(x *requestContext) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.pending != nil && (x == nil || x == w.pending) {
		go w.watch(w.pending.cancel)
		w.pending = nil
	}
}

// watch reads once. Bytes that arrive belong to the next request, and end the watch as in net/http.
func (w *watcher) watch(cancel context.CancelFunc) {
	if len(w.c.buf) < cap(w.c.buf) {
		if err := w.c.fill(); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			cancel()
		}
	}
	w.ended <- struct{}{}
}

// stop cancels x and waits for the end of its watch.
func (w *watcher) stop(x *requestContext) {
	x.cancel()
	w.timer.Stop()
	w.mu.Lock()
	begun := w.pending == nil
	w.pending = nil
	w.mu.Unlock()
	if begun {
		w.c.renewed = time.Time{}
		_ = w.c.raw.SetReadDeadline(time.Unix(1, 0)) // ends the read; if this fails, so has the read
		<-w.ended
	}
}
