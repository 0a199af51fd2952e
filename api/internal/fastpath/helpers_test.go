package fastpath

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const testTimeout = 20 * time.Second

// site is a Handler. Paths without a function in special echo the request.
type site struct {
	special  map[string]http.HandlerFunc
	unsuited func()       // called when Suits is asked about /unsuited; may be nil
	fast     atomic.Int64 // requests that began on the fast path
}

func (s *site) Suits(r *http.Request) bool {
	if r.URL.Path == "/unsuited" && s.unsuited != nil {
		s.unsuited()
	}
	return r.URL.Path != "/unsuited"
}

func (s *site) Serve(w http.ResponseWriter, r *http.Request) bool {
	if _, fast := w.(*response); fast {
		s.fast.Add(1)
	}
	w.Header().Set("Content-Type", "text/plain")
	if r.URL.Path == "/refused" {
		sized(w, http.StatusForbidden, "the body was not read")
		return false
	}
	body, err := io.ReadAll(r.Body)
	if serve := s.special[r.URL.Path]; serve != nil {
		serve(w, r)
	} else {
		sized(w, http.StatusOK, fmt.Sprintf("%s %s %s %v %v %q %v", r.Method, r.URL, r.Host, r.TLS != nil, r.Header, body, err))
	}
	return err == nil
}

func sized(w http.ResponseWriter, status int, body string) {
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = io.WriteString(w, body)
}

// testServer serves a site on loopback.
type testServer struct {
	*site
	*Server // nil without the fast path
	addr    string
	tls     *tls.Config // for clients; nil without TLS
}

type options struct {
	tls, netHTTPOnly bool
	special          map[string]http.HandlerFunc
	change           func(*http.Server)
}

func start(t *testing.T, o options) *testServer {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &testServer{site: &site{special: o.special}, addr: l.Addr().String()}
	if o.tls {
		donor := httptest.NewTLSServer(nil) // only for its certificate
		donor.Close()
		l = tls.NewListener(l, &tls.Config{Certificates: donor.TLS.Certificates, NextProtos: []string{"h2", "http/1.1"}})
		s.tls = donor.Client().Transport.(*http.Transport).TLSClientConfig
	}
	web := &http.Server{ReadHeaderTimeout: testTimeout, IdleTimeout: 2 * testTimeout, ErrorLog: log.New(io.Discard, "", 0)}
	web.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.site.Serve(w, r) })
	if o.change != nil {
		o.change(web)
	}
	serve, stop := web.Serve, web.Close
	if !o.netHTTPOnly {
		s.Server = New(web, s.site)
		serve, stop = s.Server.Serve, s.Close
	}
	go func() { _ = serve(l) }()
	t.Cleanup(func() { _ = stop() })
	return s
}

// peer is a client's connection.
type peer struct {
	net.Conn
	t  *testing.T
	in *bufio.Reader
}

func (s *testServer) dial(t *testing.T) *peer {
	t.Helper()
	c, err := net.Dial("tcp", s.addr)
	if s.tls != nil && err == nil {
		config := s.tls.Clone()
		config.ServerName = "127.0.0.1"
		c = tls.Client(c, config)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	_ = c.SetDeadline(time.Now().Add(testTimeout))
	return &peer{c, t, bufio.NewReader(c)}
}

// dialFast returns a connection that is on the fast path.
func (s *testServer) dialFast(t *testing.T) *peer {
	t.Helper()
	p, before := s.dial(t), s.fast.Load()
	p.do(plainRequest)
	if p.do(plainRequest); s.fast.Load() != before+1 {
		t.Fatal("the second request did not take the fast path")
	}
	return p
}

func (p *peer) send(text string) { _, _ = io.WriteString(p, text) } // a failure shows in the response

// receive describes the next response, without its date and framing.
func (p *peer) receive() (string, error) {
	r, err := http.ReadResponse(p.in, nil)
	if err != nil {
		return "", err
	}
	body, err := io.ReadAll(r.Body)
	_, undated := http.ParseTime(r.Header.Get("Date"))
	r.Header.Del("Date")
	r.Header.Del("Content-Length")
	return fmt.Sprintf("%s %s close=%v dated=%v %q %s", r.Proto, r.Status, r.Close, undated == nil, r.Header, body), err
}

func (p *peer) do(request string) string {
	p.t.Helper()
	p.send(request)
	got, err := p.receive()
	if err != nil {
		p.t.Fatal(err)
	}
	return got
}

// wantClosed fails unless the server closes the connection without sending anything.
func (p *peer) wantClosed() {
	p.t.Helper()
	if rest, err := io.ReadAll(p.in); len(rest) > 0 || err != nil && !strings.Contains(err.Error(), "reset") {
		p.t.Fatalf("got %q and %v, want a closed connection", rest, err)
	}
}

func (p *peer) closeWrite() { _ = p.Conn.(interface{ CloseWrite() error }).CloseWrite() }

func post(path, body string) string {
	return fmt.Sprintf("POST %s HTTP/1.1\r\nHost: node\r\nContent-Length: %d\r\n\r\n%s", path, len(body), body)
}

// await fails the test if nothing arrives on c in time.
func await[T any](t *testing.T, c <-chan T, what string) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(testTimeout):
		t.Fatal("waited in vain for", what)
		panic("unreachable")
	}
}

// bothWays runs a test without and with TLS.
func bothWays(t *testing.T, test func(t *testing.T, secure bool)) {
	for _, secure := range []bool{false, true} {
		t.Run(fmt.Sprint("tls=", secure), func(t *testing.T) {
			t.Parallel()
			test(t, secure)
		})
	}
}
