package fastpath

import (
	"bufio"
	"context"
	"net"
	"net/http"
	"sync"
)

// Handler serves the requests of both paths.
//
// On the fast path, the ResponseWriter cannot flush and does not guess a Content-Type. It buffers the
// whole response unless the handler sets Content-Length. Until its Done is called, the request's context
// may take watchAfter to notice a disconnect. The handler may not keep the request after it returns.
type Handler interface {
	// Serve is like ServeHTTP. It reports whether the request succeeded and its body was read to the end.
	Serve(http.ResponseWriter, *http.Request) bool
	// Suits reports whether a request may be served on the fast path. It must not read the body.
	Suits(*http.Request) bool
}

// Server is an http.Server with a fast path. It is safe for concurrent use.
type Server struct {
	web     *http.Server
	handler Handler

	mu      sync.Mutex
	closing bool
	conns   map[*conn]struct{} // the connections that were taken from web
	ended   sync.WaitGroup     // counts conns
}

// New adds a fast path to web, whose Handler and BaseContext it replaces. web must have an
// IdleTimeout, which also limits writes on the fast path. Its ConnState hook is called on both paths. The caller
// must no longer use web's methods.
func New(web *http.Server, h Handler) *Server {
	s := &Server{web: web, handler: h, conns: map[*conn]struct{}{}}
	web.Handler, web.BaseContext = http.HandlerFunc(s.serveHTTP), baseContext
	return s
}

// Serve is like [http.Server.Serve].
func (s *Server) Serve(l net.Listener) error { return s.web.Serve(l) }

// Shutdown is like [http.Server.Shutdown].
func (s *Server) Shutdown(ctx context.Context) error {
	s.stop((*conn).closeWhenIdle)
	if err := s.web.Shutdown(ctx); err != nil {
		return err
	}
	ended := make(chan struct{})
	go func() {
		s.ended.Wait()
		close(ended)
	}()
	select {
	case <-ended:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close is like [http.Server.Close].
func (s *Server) Close() error {
	s.stop((*conn).abort)
	return s.web.Close()
}

// stop ends the taking of connections, and calls end, which must not block, for those already taken.
func (s *Server) stop(end func(*conn)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closing = true
	for c := range s.conns {
		end(c)
	}
}

// serveHTTP serves a request that net/http has read, and then takes its connection if that is safe.
func (s *Server) serveHTTP(w http.ResponseWriter, r *http.Request) {
	if !s.handler.Serve(w, r) || !keepsAlive(r) || resting(r.Context()) || !s.handler.Suits(r) {
		return
	}
	// Without a length, net/http would still have to write the last chunk.
	if h := w.Header(); h["Content-Length"] == nil || h["Connection"] != nil {
		return
	}
	control := http.NewResponseController(w)
	if control.Flush() != nil {
		return
	}
	raw, buffers, err := control.Hijack()
	if err != nil {
		return
	}
	unread, _ := buffers.Peek(buffers.Reader.Buffered()) // cannot fail: the bytes are there
	c := newConn(s, r, raw, unread)
	forgetFirst(r, buffers)
	if !s.add(c) {
		c.close()
		return
	}
	defer s.remove(c)
	c.serve(r.Method)
}

// forgetFirst drops the request that net/http has served, and zeroes net/http's buffers. They live as long as the
// connection is on the fast path, and no later traffic overwrites them.
func forgetFirst(r *http.Request, buffers *bufio.ReadWriter) {
	clear(r.Header)
	out := buffers.AvailableBuffer()
	clear(out[:cap(out)])
	buffers.Reader.Reset(zeros{})
	_, _ = buffers.Peek(buffers.Reader.Size())
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

// keepsAlive reports whether r is a small POST or PUT over HTTP/1.1, after which its client may send another.
func keepsAlive(r *http.Request) bool {
	return (r.Method == http.MethodPost || r.Method == http.MethodPut) && r.Proto == "HTTP/1.1" && !r.Close &&
		r.ContentLength >= 0 && r.ContentLength < bufferSize && r.Header["Expect"] == nil
}

// add registers c, unless the server is stopping.
func (s *Server) add(c *conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closing {
		s.conns[c] = struct{}{}
		s.ended.Add(1)
	}
	return !s.closing
}

func (s *Server) remove(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c)
	s.ended.Done()
}
