package rest_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/poll"
)

// These limits are promised to clients, so the tests state them independently of the server.
const (
	headerTime        = 10 * time.Second
	smallBody         = 1 << 20
	smallBodyTime     = 10 * time.Second
	maxKeepAliveDrain = 16 << 10
	largeResponse     = 64 << 10
	maxJSONDepth      = 64
)

// listen starts a server on a loopback port and returns it with a dial function.
func listen(t *testing.T) (*resttest.Client, func() *net.TCPConn) {
	t.Helper()
	root := resttest.Start(t)
	web := root.Server.HTTPServer()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = web.Serve(l) }()
	t.Cleanup(func() { _ = web.Close() })
	return root, func() *net.TCPConn {
		conn, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		if err := conn.SetDeadline(time.Now().Add(poll.Timeout)); err != nil {
			t.Fatal(err)
		}
		return conn.(*net.TCPConn)
	}
}

func send(t *testing.T, w io.Writer, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if _, err := io.WriteString(w, text); err != nil {
			t.Fatal(err)
		}
	}
}

func contentLength(body string) string { return fmt.Sprintf("Content-Length: %d", len(body)) }

// requestHead returns an HTTP/1.1 request line and headers, including the extra lines.
func requestHead(method, path string, lines ...string) string {
	lines = append(
		[]string{method + " " + path + " HTTP/1.1", "Host: 127.0.0.1", wire.HeaderToken + ": " + resttest.RootToken},
		lines...)
	return strings.Join(lines, "\r\n") + "\r\n\r\n"
}

func wantResponse(t *testing.T, r io.Reader, status int) {
	t.Helper()
	resp, err := http.ReadResponse(bufio.NewReader(r), nil)
	if err != nil {
		t.Fatalf("no response: %v", err)
	}
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatalf("read the body: %v", err)
	}
	if resp.StatusCode != status {
		t.Fatalf("got %s %s, want the status %d", resp.Status, text, status)
	}
}

// A route that reads no body must respond even if a declared body never arrives.
func TestBodylessRouteDoesNotWaitForBody(t *testing.T) {
	t.Parallel()
	onSimulatedClock(t, func(t *testing.T) {
		conn := connectInMemory(t, resttest.Start(t).Server.HTTPServer())
		send(t, conn, requestHead("DELETE", "/v1/sys/policies/acl/none", "Content-Length: 2"))
		wantResponse(t, conn, http.StatusNoContent)
	})
}

// The server sends 100 Continue and then refuses the request in the middle of the upload. A client
// that keeps sending must still be able to read the error afterwards.
func TestARefusalInTheMiddleOfABody(t *testing.T) {
	t.Parallel()
	_, dial := listen(t)
	conn := dial()
	r := bufio.NewReader(conn)
	send(t, conn,
		requestHead("POST", "/v1/sys/policies/acl/long", "Transfer-Encoding: chunked", "Expect: 100-continue"))
	line, err := r.ReadString('\n')
	if err != nil {
		t.Fatalf("read the status line: %v", err)
	}
	if !strings.Contains(line, " 100 ") {
		t.Fatalf("the status line is %q, want 100 Continue", line)
	}
	if _, err := r.ReadString('\n'); err != nil {
		t.Fatal(err)
	}

	for range 8 {
		send(t, conn, fmt.Sprintf("%x\r\n%s\r\n", smallBody, strings.Repeat(" ", smallBody)))
		time.Sleep(50 * time.Millisecond) // a server that did not drain the body would disconnect during this pause
	}

	send(t, conn, "0\r\n\r\n")
	wantResponse(t, r, http.StatusRequestEntityTooLarge)
}

// deadlineRecorder is a ResponseRecorder that supports SetReadDeadline.
type deadlineRecorder struct{ *httptest.ResponseRecorder }

func (deadlineRecorder) SetReadDeadline(time.Time) error { return nil }

// Over HTTP/2 the error is flushed before the stream is reset, and the connection stays open.
func TestHTTP2ErrorIsFlushedBeforeStreamReset(t *testing.T) {
	t.Parallel()
	w, readAfter := deadlineRecorder{httptest.NewRecorder()}, false
	r := httptest.NewRequest("POST", "/v1/transit/sign/web", stalledBody{
		strings.NewReader("{"), func() { readAfter = w.Flushed },
	})
	r.ProtoMajor, r.ContentLength = 2, rest.DataBody+1
	r.Header.Set(wire.HeaderToken, resttest.RootToken)
	resttest.Start(t).Server.ServeHTTP(w, r)
	resttest.WantEqual(t, "the status", w.Code, http.StatusRequestEntityTooLarge)
	resttest.WantEqual(t, "the Connection header", w.Header().Get("Connection"), "")
	if !readAfter {
		t.Error("the server didn't read the body after it flushed the response")
	}
}

// Clients often open a connection well before they use it. That idle time must not shorten the read
// timeout for the first request's body.
func TestIdleTimeDoesNotShortenFirstBodyTimeout(t *testing.T) {
	t.Parallel()
	onSimulatedClock(t, func(t *testing.T) {
		conn := connectInMemory(t, resttest.Start(t).Server.HTTPServer())
		body := `{"policy":"path \"late\" { capabilities = [\"read\"] }"}`

		time.Sleep(headerTime - time.Millisecond)
		send(t, conn, requestHead("POST", "/v1/sys/policies/acl/late", contentLength(body)), body[:5])
		time.Sleep(smallBodyTime - time.Millisecond)
		send(t, conn, body[5:])
		wantResponse(t, conn, http.StatusNoContent)
	})
}

// Time spent uploading a large body does not count against the write timeout.
func TestSlowUploadDoesNotConsumeWriteTimeout(t *testing.T) {
	t.Parallel()
	onSimulatedClock(t, func(t *testing.T) {
		root := resttest.Start(t)
		root.Post("transit/keys/web", `{"type":"ed25519"}`)
		web := root.Server.HTTPServer()
		web.WriteTimeout = 200 * time.Millisecond

		conn := connectInMemory(t, web)
		body := `{"input":"` + strings.Repeat("QUFB", smallBody/3) + `"}`
		send(t, conn, requestHead("POST", "/v1/transit/sign/web", contentLength(body)), body[:smallBody])
		time.Sleep(300 * time.Millisecond)
		send(t, conn, body[smallBody:])
		wantResponse(t, conn, http.StatusOK)
	})
}

// A caller with no capability on the path is refused without a 100 Continue.
func TestNoBodyIsReadWithoutACapability(t *testing.T) {
	t.Parallel()
	root, dial := listen(t)
	limited := root.CreateToken(`{"policies":["default"]}`)
	head := requestHead("POST", "/v1/transit/sign/web", "Content-Length: 2000000", "Expect: 100-continue")

	for token, status := range map[string]int{resttest.RootToken: http.StatusContinue, limited: http.StatusForbidden} {
		conn := dial()
		send(t, conn, strings.Replace(head, resttest.RootToken, token, 1))
		wantResponse(t, conn, status)
	}
}

// A small body that stalls is refused after the server's read timeout. It does not get the extra
// time that large bodies get.
func TestASmallBodyThatStalls(t *testing.T) {
	t.Parallel()
	onSimulatedClock(t, func(t *testing.T) {
		conn := connectInMemory(t, resttest.Start(t).Server.HTTPServer())
		began := time.Now()
		send(t, conn, requestHead("POST", "/v1/transit/sign/web", fmt.Sprint("Content-Length: ", smallBody))+"{")
		wantResponse(t, conn, http.StatusBadRequest)
		if took := time.Since(began); took > headerTime+smallBodyTime+time.Second {
			t.Errorf("the response took %v, want about %v", took, headerTime+smallBodyTime)
		}
	})
}

// stalledWriter simulates a client that reads slowly. It runs a callback before each write.
type stalledWriter struct {
	*httptest.ResponseRecorder
	meanwhile func()
}

func (w stalledWriter) Write(b []byte) (int, error) {
	w.meanwhile()
	return w.ResponseRecorder.Write(b)
}

// stalledBody simulates a client that sends slowly. It runs a callback before each read.
type stalledBody struct {
	io.Reader
	meanwhile func()
}

func (r stalledBody) Read(b []byte) (int, error) {
	r.meanwhile()
	return r.Reader.Read(b)
}

func TestLastResponseChunkIsReauthorized(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	token := root.CreateToken(`{}`)
	// 90,000 random bytes make the response large enough to take two writes.
	r := httptest.NewRequest("POST", "/v1/transit/random/90000", nil)
	r.Header.Set(wire.HeaderToken, token)
	w := stalledWriter{httptest.NewRecorder(), func() { root.As(token).Post("auth/token/revoke-self", nil) }}
	defer func() {
		end, _ := recover().(error)
		if !errors.Is(end, http.ErrAbortHandler) {
			t.Errorf("the response ended with %v, want http.ErrAbortHandler", end)
		}
		resttest.WantEqual(t, "the number of bytes sent", w.Body.Len(), largeResponse)
	}()
	root.Server.ServeHTTP(w, r)
}

// If the caller's token runs out of uses while the request body is still arriving, the status must
// be 401. An OAuth client gets a new token after a 401, but gives up after a 403.
func TestTokenExhaustedDuringFormUploadGets401(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for _, path := range []string{"/v1/jwt/introspect/acme", "/v1/jwt/revocation/acme"} {
		token := root.CreateToken(`{"num_uses":1}`)
		useUp := sync.OnceFunc(func() { root.As(token).Get("sys/mounts") })
		body := stalledBody{strings.NewReader("token=x"), useUp}
		root.As(token).WithHeaders("Content-Type", resttest.FormContent).Post(path, body).
			WantStatus(http.StatusUnauthorized)
	}
}
