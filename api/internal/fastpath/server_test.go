package fastpath

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestADisconnectCancelsTheRequest(t *testing.T) {
	bothWays(t, func(t *testing.T, secure bool) {
		began, canceled := make(chan struct{}), make(chan struct{})
		s := start(t, options{tls: secure, special: map[string]http.HandlerFunc{
			"/polls": func(_ http.ResponseWriter, r *http.Request) {
				for began <- (struct{}{}); r.Context().Err() == nil; {
					time.Sleep(time.Millisecond)
				}
				canceled <- struct{}{}
			},
			"/waits": func(_ http.ResponseWriter, r *http.Request) {
				r.Context().(*requestContext).watcher.timer.Stop() // waiting must not depend on it
				ctx, cancel := context.WithCancel(r.Context())
				defer cancel()
				began <- struct{}{}
				<-ctx.Done()
				canceled <- struct{}{}
			},
		}})
		for _, path := range []string{"/polls", "/waits"} {
			p := s.dialFast(t)
			p.send(post(path, ""))
			await(t, began, "the request")
			p.closeWrite()
			await(t, canceled, "the end of the context")
			if _, err := p.receive(); err != nil {
				t.Errorf("%s: no response after a half-close: %v", path, err)
			}
		}
	})
}

func TestAContextEndsWithItsRequestAndNoEarlier(t *testing.T) {
	bothWays(t, func(t *testing.T, secure bool) {
		contexts := make(chan context.Context, 1)
		s := start(t, options{tls: secure, special: map[string]http.HandlerFunc{"/slow": func(w http.ResponseWriter, r *http.Request) {
			time.Sleep(2 * watchAfter)
			if contexts <- r.Context(); r.Context().Err() != nil {
				w.WriteHeader(http.StatusGone)
			}
		}}})
		p := s.dialFast(t)
		for range 2 {
			if got := p.do(post("/slow", "")); !strings.Contains(got, "200 OK") {
				t.Error(got)
			}
			await(t, (<-contexts).Done(), "the end of the context")
		}
		if s.fast.Load() != 3 {
			t.Error("a watch has cost the connection its path")
		}
	})
}

// hold returns a handler for /held, which reports on began and responds once release is closed.
func hold() (special map[string]http.HandlerFunc, began, release chan struct{}) {
	began, release = make(chan struct{}), make(chan struct{})
	return map[string]http.HandlerFunc{"/held": func(w http.ResponseWriter, _ *http.Request) {
		began <- struct{}{}
		<-release
		sized(w, http.StatusOK, "done")
	}}, began, release
}

func TestShutdownFinishesRequestsAndClosesIdleConnections(t *testing.T) {
	special, began, release := hold()
	s := start(t, options{special: special})
	unused, working, returned := s.dialFast(t), s.dialFast(t), s.dialFast(t)
	returned.do(post("/unsuited", ""))
	working.send(post("/held", "") + plainRequest)
	await(t, began, "the request")

	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if err := s.Shutdown(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("Shutdown returned %v during a request", err)
	}
	unused.wantClosed()
	returned.wantClosed()
	stopped := make(chan error)
	go func() { stopped <- s.Shutdown(t.Context()) }()
	close(release)
	if got := working.do(""); !strings.Contains(got, "close=true") || !strings.HasSuffix(got, "done") {
		t.Error(got)
	}
	working.wantClosed()
	if err := await(t, stopped, "the end of Shutdown"); err != nil {
		t.Error(err)
	}
}

// A connection that is being read or handed back is not idle.
func TestShutdownSparesARequestThatHasBegun(t *testing.T) {
	s := start(t, options{})
	asked, release := make(chan struct{}), make(chan struct{})
	s.unsuited = func() {
		close(asked)
		<-release
	}
	p := s.dialFast(t)
	p.send(post("/unsuited", ""))
	await(t, asked, "the request")
	s.stop((*conn).closeWhenIdle)
	time.Sleep(10 * time.Millisecond)
	s.unsuited = nil
	close(release)
	if got := p.do(""); !strings.Contains(got, "200 OK") {
		t.Error(got)
	}
}

func TestNoConnectionIsTakenDuringShutdown(t *testing.T) {
	special, began, release := hold()
	s := start(t, options{special: special})
	p := s.dial(t)
	p.send(post("/held", ""))
	await(t, began, "the request")
	s.stop((*conn).closeWhenIdle)
	close(release)
	p.do("")
	p.wantClosed()
}

func TestCloseSendsNoMoreResponses(t *testing.T) {
	bothWays(t, func(t *testing.T, secure bool) {
		special, began, release := hold()
		s := start(t, options{tls: secure, special: special})
		p := s.dialFast(t)
		p.send(post("/held", "") + plainRequest)
		await(t, began, "the request")
		_ = s.Close()
		close(release)
		p.wantClosed()
		if s.ended.Wait(); s.fast.Load() != 2 {
			t.Error("a request began after Close")
		}
	})
}

func TestConnectionsThatEnd(t *testing.T) {
	overflow := make(chan error, 1)
	s := start(t, options{special: map[string]http.HandlerFunc{
		"/closes": func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Connection", "close") },
		"/panics": func(w http.ResponseWriter, _ *http.Request) {
			sized(w, http.StatusOK, "withheld")
			panic(http.ErrAbortHandler)
		},
		"/short": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "2")
			_, _ = io.WriteString(w, "a")
			_, err := io.WriteString(w, "bc")
			overflow <- err
		},
	}})
	p := s.dialFast(t)
	if got := p.do(post("/closes", "")); !strings.Contains(got, "close=true") {
		t.Error(got)
	}
	p.wantClosed()

	p = s.dialFast(t)
	p.send(post("/panics", ""))
	p.wantClosed()

	p = s.dialFast(t)
	p.send(post("/short", ""))
	if _, err := p.receive(); !errors.Is(err, io.ErrUnexpectedEOF) || !errors.Is(<-overflow, http.ErrContentLength) {
		t.Errorf("a short response gave %v", err)
	}
	if err := s.Shutdown(t.Context()); err != nil { // waits for every connection
		t.Error(err)
	}
}

func TestTimeouts(t *testing.T) {
	const short = 300 * time.Millisecond
	t.Run("idle", func(t *testing.T) {
		t.Parallel()
		start(t, options{change: func(s *http.Server) { s.IdleTimeout = 3 * time.Second }}).dialFast(t).wantClosed()
	})
	t.Run("header", func(t *testing.T) {
		t.Parallel()
		p := start(t, options{change: func(s *http.Server) { s.ReadHeaderTimeout = 3 * time.Second }}).dialFast(t)
		p.send("POST /a HTTP/1.1\r\n")
		p.wantClosed()
	})
	t.Run("write", func(t *testing.T) {
		t.Parallel()
		failed := make(chan error)
		s := start(t, options{special: map[string]http.HandlerFunc{
			"/deadline": func(w http.ResponseWriter, _ *http.Request) {
				_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(short))
			},
			"/endless": func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Length", "1000000000000")
				err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(short))
				for chunk := make([]byte, 1<<20); err == nil; {
					_, err = w.Write(chunk)
				}
				failed <- err
			},
		}})
		p := s.dialFast(t)
		p.do(post("/deadline", ""))
		time.Sleep(2 * short)
		p.do(plainRequest) // a deadline is for one response
		p.send(post("/endless", ""))
		if err := await(t, failed, "the write to fail"); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Error(err)
		}
	})
}

func TestConnStateSeesBothPaths(t *testing.T) {
	states := make(chan http.ConnState, 100)
	var first net.Conn
	s := start(t, options{change: func(s *http.Server) {
		s.ConnState = func(c net.Conn, state http.ConnState) {
			if first == nil {
				first = c
			}
			if wrapper, ok := c.(interface{ NetConn() net.Conn }); c == first || ok && wrapper.NetConn() == first {
				states <- state
			}
		}
	}})
	s.dialFast(t).do(post("/unsuited", ""))
	want := []http.ConnState{
		http.StateNew, http.StateActive, http.StateHijacked, http.StateIdle, http.StateActive, http.StateIdle,
		http.StateNew, http.StateActive, http.StateIdle,
	}
	var got []http.ConnState
	for range want {
		got = append(got, await(t, states, "a change of state"))
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestBuffersAreWiped(t *testing.T) {
	left := make(chan string, 1)
	s := start(t, options{special: map[string]http.HandlerFunc{"/look": func(w http.ResponseWriter, _ *http.Request) {
		c := w.(*response).c
		left <- string(c.buf[:cap(c.buf)]) + string(c.response.out[:cap(c.response.out)])
	}}})
	p := s.dialFast(t)
	p.do(post("/a", strings.Repeat("plaintext ", 100)))
	if p.do(post("/look", "")); strings.Contains(<-left, "plaintext") {
		t.Error("the buffers hold an earlier request or response")
	}
}

func TestTheFirstRequestIsForgotten(t *testing.T) {
	buffers := bufio.NewReadWriter(bufio.NewReader(strings.NewReader("secret")), bufio.NewWriter(io.Discard))
	in, _ := buffers.Peek(6)
	out := buffers.AvailableBuffer()[:6]
	_, _ = buffers.WriteString("secret")
	_ = buffers.Flush()
	r := &http.Request{Header: http.Header{"X-Vault-Token": {"secret"}}}
	forgetFirst(r, buffers)
	if left := fmt.Sprintf("%s %s %s", in, out, r.Header); strings.Contains(left, "secret") {
		t.Errorf("%q", left)
	}
}

func TestAnIdleConnectionKeepsNoHeader(t *testing.T) {
	var served []http.Header // used only by the connection's goroutine
	kept := make(chan string, 2)
	s := start(t, options{
		special: map[string]http.HandlerFunc{"/v1/a": func(w http.ResponseWriter, r *http.Request) {
			served = append(served, r.Header)
			sized(w, http.StatusOK, "")
		}},
		change: func(s *http.Server) {
			s.ConnState = func(_ net.Conn, state http.ConnState) {
				if state == http.StateIdle {
					kept <- fmt.Sprint(served)
				}
			}
		},
	})
	s.dialFast(t)
	for _, after := range []string{"net/http's request", "a fast request"} {
		if headers := await(t, kept, "an idle connection"); strings.Contains(headers, "Token") {
			t.Errorf("after %s: %s", after, headers)
		}
	}
}

// Sending close_notify would block if the client has stopped reading.
func TestCloseWritesNothingOverTLS(t *testing.T) {
	s := start(t, options{tls: true})
	p := s.dialFast(t)
	_ = s.Close()
	if rest, _ := io.ReadAll(p.Conn.(*tls.Conn).NetConn()); len(rest) > 0 {
		t.Errorf("Close sent %d bytes", len(rest))
	}
}
