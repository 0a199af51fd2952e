//go:build slow

package operations_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// dialRaw opens a connection and writes text to it.
func dialRaw(t *testing.T, n *apitest.Node, text string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", n.Address())
	apitest.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	apitest.NoError(t, conn.SetDeadline(time.Now().Add(60*time.Second)))
	if _, err := io.WriteString(conn, text); err != nil {
		t.Fatal(err)
	}
	return conn
}

// readReply reads one response from conn.
func readReply(t *testing.T, conn net.Conn) apitest.Reply {
	t.Helper()
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	apitest.NoError(t, err)
	return apitest.Reply{Status: resp.StatusCode, Header: resp.Header, Body: body}
}

func requestHead(method, path, token string, length int64) string {
	return fmt.Sprintf("%s %s HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Vault-Token: %s\r\nContent-Length: %d\r\n\r\n", method, path, token, length)
}

// The server checks the token and the declared body size before it reads the body.
func TestHeadersAreCheckedBeforeBodyIsRead(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t)
	for _, c := range []struct {
		what, head string
		status     int
		code       string
	}{
		{"an unauthenticated body over 1 MiB", requestHead("PUT", "/v1/sys/unseal", "", fixture.Mebibyte+1), 413, "body_too_large"},
		{"an unauthenticated body for verify-share", requestHead("PUT", "/v1/sys/verify-share", "", fixture.Mebibyte+1), 413, "body_too_large"},
		{"a body without a token", requestHead("POST", "/v1/transit/sign/web", "", 30*fixture.Mebibyte), 403, "invalid_token"},
		{"a body with a bad token", requestHead("POST", "/v1/transit/sign/web", "sgt.bad", 30*fixture.Mebibyte), 403, "invalid_token"},
		{"a caller's body over 32 MiB", requestHead("POST", "/v1/transit/sign/web", n.Root(), 32*fixture.Mebibyte+1), 413, "body_too_large"},
		{"a huge length", requestHead("POST", "/v1/transit/sign/web", n.Root(), 1<<62), 413, "body_too_large"},
		{"a body for no route", requestHead("POST", "/v1/no/route", n.Root(), 30*fixture.Mebibyte), 404, "unsupported_path"},
	} {
		apitest.WantError(t, readReply(t, dialRaw(t, n, c.head)), c.status, c.code)
	}
	over := io.LimitReader(endless('x'), 33*fixture.Mebibyte)
	r, err := n.Send("POST", "transit/sign/web", n.Root(), over) // the body is chunked, so its size is not declared
	if err == nil {
		apitest.WantError(t, r, 413, "body_too_large")
	} else if !errors.Is(err, io.EOF) && !strings.Contains(err.Error(), "reset") && !strings.Contains(err.Error(), "broken pipe") {
		t.Errorf("a chunked body over 32 MiB: %v", err)
	}
	for size, status := range map[int]int{fixture.Mebibyte: 200, 12 * fixture.Mebibyte: 200} {
		apitest.WantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": fixture.Base64(strings.Repeat("x", size))}), status)
	}
	cut := dialRaw(t, n, requestHead("POST", "/v1/transit/sign/web", n.Root(), 100)+`{"input":"aGk="`)
	apitest.NoError(t, cut.(*net.TCPConn).CloseWrite())
	apitest.WantStatus(t, readReply(t, cut), 400)
}

type endless byte

func (e endless) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = byte(e)
	}
	return len(p), nil
}

// The server reserves no memory for a declared Content-Length. A client therefore cannot use up the
// memory budget for request bodies without sending data.
func TestContentLengthReservesNoMemory(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t)
	for range 300 {
		dialRaw(t, n, requestHead("PUT", "/v1/sys/verify-share", "", fixture.Mebibyte))
		dialRaw(t, n, requestHead("POST", "/v1/transit/sign/web", n.Root(), 32*fixture.Mebibyte))
		dialRaw(t, n, "PUT /v1/sys/unseal HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n{\r\n")
	}
	for range 20 {
		apitest.WantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
		apitest.WantStatus(t, n.Do("PUT", "sys/verify-share", "", object{"key": n.Shares()[0]}), 200)
		time.Sleep(10 * time.Millisecond)
	}
}

// Request bodies share a memory budget. Requests beyond it are refused until memory is released.
// Unauthenticated clients have a separate, small budget, so they cannot starve authenticated ones.
func TestBodiesShareABudget(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t)
	part := strings.Repeat(" ", fixture.Mebibyte)
	hold := func(count, size int, path, token string) (refused bool, held []net.Conn) {
		for range count {
			conn := dialRaw(t, n, requestHead("POST", path, token, int64(size*fixture.Mebibyte)))
			for range size - 1 {
				if _, err := io.WriteString(conn, part); err != nil {
					break // the server refused the request before the body was complete
				}
			}
			_, _ = io.WriteString(conn, part[1:]) // withhold the last byte, so that the server keeps the unfinished body in memory
			held = append(held, conn)
		}
		overloaded := make(chan bool, len(held))
		for _, conn := range held {
			go func() {
				resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
				overloaded <- err == nil && resp.StatusCode == 503
			}()
		}
		for range held {
			if <-overloaded {
				return true, held
			}
		}
		return false, held
	}
	release := func(held []net.Conn) {
		for _, conn := range held {
			_ = conn.Close()
		}
	}
	sign := func() int { return n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}).Status }
	refused, strangers := hold(60, 1, "/v1/sys/verify-share", "")
	if !refused {
		t.Error("60 MiB of strangers' bodies are held in memory")
	}
	if got := sign(); got != 200 {
		t.Errorf("a caller gets %d while strangers hold bodies", got)
	}
	release(strangers)
	if apitest.Long() { // this part needs 256 MiB of memory, so only long test runs include it
		refused, callers := hold(11, 31, "/v1/transit/sign/web", n.Root())
		if !refused {
			t.Error("340 MiB of callers' bodies are held in memory")
		}
		release(callers)
	}
	poll.Eventually(t, "the budget comes back", func() bool {
		return sign() == 200 && n.Do("PUT", "sys/verify-share", "", object{"key": n.Shares()[0]}).Status == 200
	})
}

// A huge batch of empty items does not use disproportionate memory, whichever token sends it.
func TestABatchIsBoundedWhileItIsRead(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t)
	token := n.NewToken("default")
	batch := `{"batch_input":[` + strings.Repeat("{},", 10*fixture.Mebibyte) + `{}]}`
	for _, verb := range []string{"sign/web", "verify/web", "encrypt/box", "decrypt/box"} {
		for _, tok := range []string{token, n.Root()} {
			if r := n.Post("transit/"+verb, tok, batch); r.Status != 400 && r.Status != 403 {
				t.Errorf("%s with ten million items: %s", verb, r)
			}
		}
	}
	if os.Getenv("SIGNET_TEST_RACE") == "1" {
		return // the race detector's overhead would distort the memory measurement
	}
	if peak := peakMemory(t, n); peak > 300 {
		t.Errorf("the node took %d MiB for a batch that it refused", peak)
	}
}

// peakMemory returns the node's peak resident set size in MiB.
func peakMemory(t *testing.T, n *apitest.Node) int {
	t.Helper()
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.Pid()))
	apitest.NoError(t, err)
	for line := range strings.Lines(string(content)) {
		var kilobytes int
		if _, err := fmt.Sscanf(line, "VmHWM: %d kB", &kilobytes); err == nil {
			return kilobytes >> 10
		}
	}
	t.Fatalf("no VmHWM in %s", content)
	return 0
}

// JSON nesting depth is checked before decoding.
func TestJSONDepth(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t)
	nested := func(depth int, open, end string) string {
		return `{"input":"aGk=","x":` + strings.Repeat(open, depth-1) + "1" + strings.Repeat(end, depth-1) + `}`
	}
	for _, form := range [][2]string{{"[", "]"}, {`{"a":`, "}"}} {
		apitest.WantStatus(t, n.Post("transit/sign/web", n.Root(), nested(64, form[0], form[1])), 200)
		for _, depth := range []int{65, 1000, 1_000_000} {
			apitest.WantError(t, n.Post("transit/sign/web", n.Root(), nested(depth, form[0], form[1])), 400, "invalid_json")
		}
	}
	apitest.WantStatus(t, n.Post("transit/sign/web", n.Root(), `{"input":"aGk=","x":"`+strings.Repeat("[", 1000)+`\"["}`), 200)
	for _, bad := range []string{"\xef\xbb\xbf{}", `{"input":"aGk="}}`, `{"input":"aGk="} {}`, `{"input":"\ud800"}`, "{\"input\":\"\xff\"}", `{'input':1}`, `{"input":"aGk=",}`, `{"key_version":1e400,"input":"aGk="}`, `{"key_version":NaN}`} {
		if r := n.Post("transit/sign/web", n.Root(), bad); r.Status != 400 {
			t.Errorf("%q: %s", bad, r)
		}
	}
}

// Oversized, slow and malformed request headers are rejected.
func TestRequestHeaderLimits(t *testing.T) {
	// Start the ten-second header timeout before t.Parallel, so that it elapses while other tests run.
	n := apitest.New(t)
	slow := dialRaw(t, n, "GET /v1/sys/health HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Slow: ")
	closed := make(chan error, 1)
	go func() {
		_, err := io.ReadAll(slow)
		closed <- err
	}()
	t.Parallel()

	t.Run("over 64 KiB", func(t *testing.T) {
		big := dialRaw(t, n, "GET /v1/sys/health HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Big: "+strings.Repeat("x", 80<<10)+"\r\n\r\n")
		// The connection may be reset before the client reads the 431. Either way the request is
		// not served.
		resp, err := http.ReadResponse(bufio.NewReader(big), nil)
		if err == nil && resp.StatusCode != 431 {
			t.Errorf("a head of 80 KiB: status %d", resp.StatusCode)
		}
		if err != nil && !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("a head of 80 KiB: %v", err)
		}
		fits := dialRaw(t, n, "GET /v1/sys/health HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Big: "+strings.Repeat("x", 60<<10)+"\r\n\r\n")
		apitest.WantStatus(t, readReply(t, fits), 200)
	})
	t.Run("strange requests", func(t *testing.T) {
		for text, status := range map[string]int{
			"GET /v1//sys///health HTTP/1.1\r\nHost: a\r\n\r\n":                                           200,
			"GET //v1/sys/health HTTP/1.1\r\nHost: a\r\n\r\n":                                             200,
			"GET http://elsewhere.example/v1/sys/health HTTP/1.1\r\nHost: a\r\n\r\n":                      200,
			"GET /v1/sys/health HTTP/1.0\r\n\r\n":                                                         200,
			"GET /v1/sys/%2e%2e/health HTTP/1.1\r\nHost: a\r\n\r\n":                                       400,
			"GET /v1/../v1/sys/health HTTP/1.1\r\nHost: a\r\n\r\n":                                        400,
			"GET /v1/sys/health\x00 HTTP/1.1\r\nHost: a\r\n\r\n":                                          400,
			"GET * HTTP/1.1\r\nHost: a\r\n\r\n":                                                           400,
			"GET /v1/sys/health HTTP/1.1\r\n\r\n":                                                         400,
			"GET /v1/sys/health HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n":                                   400,
			"POST /v1/sys/unseal HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\nContent-Length: 3\r\n\r\n{}": 400,
			"POST /v1/sys/unseal HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: gzip\r\n\r\n":                  501,
			"CONNECT elsewhere.example:443 HTTP/1.1\r\nHost: a\r\n\r\n":                                   0,
			"NONSENSE\r\n\r\n": 400,
		} {
			r := readReply(t, dialRaw(t, n, text))
			if status != 0 && r.Status != status || status == 0 && r.Status < 400 {
				t.Errorf("%q: want %d, got %s", text, status, r)
			}
		}
	})
	t.Run("a client that does not finish its head is cut off", func(t *testing.T) {
		if errors.Is(<-closed, os.ErrDeadlineExceeded) {
			t.Error("still connected after a minute")
		}
	})
}

// A development node accepts only loopback Host headers, which protects it against DNS rebinding.
func TestADevNodeAnswersLoopbackNamesOnly(t *testing.T) {
	t.Parallel()
	n := apitest.FreshDev(t)
	_, port, err := net.SplitHostPort(n.Address())
	apitest.NoError(t, err)
	for _, host := range []string{"127.0.0.1", "127.0.0.1:" + port, "localhost", "LOCALHOST:" + port, "[::1]:8200", "127.9.9.9"} {
		apitest.WantStatus(t, n.Do("GET", "sys/health", "", nil, "Host", host), 200)
	}
	for _, host := range []string{"evil.example", "evil.example:" + port, "localhost.evil.example", "127.0.0.1.evil.example", "10.0.0.1", "0.0.0.0", "[::]", "localhost@evil.example", "2130706433"} {
		for _, path := range []string{"sys/health", "transit/keys/a", "/metrics"} {
			r := n.Do("GET", path, n.Root(), nil, "Host", host)
			if r.Status != 403 && r.Status != 400 || r.At("initialized") != nil {
				t.Errorf("host %q on %s: %s", host, path, r)
			}
		}
	}
	configured := apitest.New(t)
	apitest.WantStatus(t, configured.Do("GET", "sys/health", "", nil, "Host", "kms.example"), 200)
}
