package api

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
)

// listen starts a server on a loopback port and returns it with a dial function.
func listen(t *testing.T, change func(*http.Server)) (*Server, func() *net.TCPConn) {
	t.Helper()
	s := newServer(t)
	web := s.HTTPServer()
	if change != nil {
		change(web)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = web.Serve(l) }()
	t.Cleanup(func() { _ = web.Close() })
	return s, func() *net.TCPConn {
		conn, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		if err := conn.SetDeadline(time.Now().Add(10 * time.Second)); err != nil {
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

func lengthOf(body string) string { return fmt.Sprintf("Content-Length: %d", len(body)) }

// headOf returns an HTTP/1.1 request line and headers, including the extra lines.
func headOf(method, path string, lines ...string) string {
	lines = append([]string{method + " " + path + " HTTP/1.1", "Host: 127.0.0.1", wire.HeaderToken + ": " + rootToken}, lines...)
	return strings.Join(lines, "\r\n") + "\r\n\r\n"
}

func wantResponse(t *testing.T, r io.Reader, status int) {
	t.Helper()
	resp, err := http.ReadResponse(bufio.NewReader(r), nil)
	if err != nil {
		t.Fatalf("no response: %v", err)
	}
	if text, err := io.ReadAll(resp.Body); err != nil || resp.StatusCode != status {
		t.Fatalf("%s %s, %v, want %d", resp.Status, text, err, status)
	}
}

// A route that reads no body must respond even if a declared body never arrives.
func TestBodylessRouteDoesNotWaitForBody(t *testing.T) {
	t.Parallel()
	_, dial := listen(t, func(web *http.Server) { web.ReadTimeout = time.Second })
	conn := dial()
	send(t, conn, headOf("DELETE", "/v1/sys/policies/acl/none", "Content-Length: 2"))
	wantResponse(t, conn, http.StatusNoContent)
}

// The server sends 100 Continue and then refuses the request in the middle of the upload. A client
// that keeps sending must still be able to read the error afterwards.
func TestARefusalInTheMiddleOfABody(t *testing.T) {
	t.Parallel()
	_, dial := listen(t, nil)
	conn := dial()
	r := bufio.NewReader(conn)
	send(t, conn, headOf("POST", "/v1/sys/policies/acl/long", "Transfer-Encoding: chunked", "Expect: 100-continue"))
	if line, err := r.ReadString('\n'); err != nil || !strings.Contains(line, " 100 ") {
		t.Fatalf("%q, %v", line, err)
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
	r := httptest.NewRequest("POST", "/v1/transit/sign/web", stalledBody{strings.NewReader("{"), func() { readAfter = w.Flushed }})
	r.ProtoMajor, r.ContentLength = 2, rest.DataBody+1
	r.Header.Set(wire.HeaderToken, rootToken)
	newServer(t).ServeHTTP(w, r)
	if w.Code != http.StatusRequestEntityTooLarge || !readAfter || w.Header().Get("Connection") != "" {
		t.Errorf("status %d, read after the response: %t, %v", w.Code, readAfter, w.Header())
	}
}

// Clients often open a connection well before they use it. That idle time must not shorten the read
// timeout for the first request's body.
func TestIdleTimeDoesNotShortenFirstBodyTimeout(t *testing.T) {
	t.Parallel()
	_, dial := listen(t, func(web *http.Server) {
		web.ReadHeaderTimeout /= 10
		web.ReadTimeout /= 10
	})
	conn, body := dial(), `{"policy":"path \"late\" { capabilities = [\"read\"] }"}`
	time.Sleep(headerTime / 20)
	send(t, conn, headOf("POST", "/v1/sys/policies/acl/late", lengthOf(body)), body[:5])
	time.Sleep(smallBodyTime / 10 * 3 / 4)
	send(t, conn, body[5:])
	wantResponse(t, conn, http.StatusNoContent)
}

// Time spent uploading a large body does not count against the write timeout.
func TestSlowUploadDoesNotConsumeWriteTimeout(t *testing.T) {
	t.Parallel()
	s, dial := listen(t, func(web *http.Server) { web.WriteTimeout = 200 * time.Millisecond })
	do(s, "POST", "/v1/transit/keys/web", rootToken, `{"type":"ed25519"}`)
	conn, body := dial(), `{"input":"`+strings.Repeat("QUFB", smallBody/3)+`"}`
	send(t, conn, headOf("POST", "/v1/transit/sign/web", lengthOf(body)), body[:smallBody])
	time.Sleep(300 * time.Millisecond)
	send(t, conn, body[smallBody:])
	wantResponse(t, conn, http.StatusOK)
}

// A caller with no capability on the path is refused without a 100 Continue.
func TestNoBodyIsReadWithoutACapability(t *testing.T) {
	t.Parallel()
	s, dial := listen(t, nil)
	var made struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	w := do(s, "POST", "/v1/auth/token/create", rootToken, `{"policies":["default"]}`)
	if err := json.Unmarshal(w.Body.Bytes(), &made); err != nil || made.Auth.Token == "" {
		t.Fatalf("no token: %d, %v", w.Code, err)
	}
	head := headOf("POST", "/v1/transit/sign/web", "Content-Length: 2000000", "Expect: 100-continue")
	for token, status := range map[string]int{rootToken: http.StatusContinue, made.Auth.Token: http.StatusForbidden} {
		conn := dial()
		send(t, conn, strings.Replace(head, rootToken, token, 1))
		wantResponse(t, conn, status)
	}
}

// A small body that stalls is refused after the server's read timeout. It does not get the extra
// time that large bodies get.
func TestASmallBodyThatStalls(t *testing.T) {
	t.Parallel()
	_, dial := listen(t, func(web *http.Server) {
		if web.ReadTimeout == 0 || web.ReadTimeout > headerTime+smallBodyTime {
			t.Errorf("the read timeout is %v", web.ReadTimeout)
		}
		web.ReadTimeout = 200 * time.Millisecond
	})
	conn := dial()
	send(t, conn, headOf("POST", "/v1/transit/sign/web", fmt.Sprint("Content-Length: ", smallBody))+"{")
	wantResponse(t, conn, http.StatusBadRequest)
}
