package rest

import (
	"io"
	"net"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

func TestFailedHandshakesDoNotFillTheLog(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	web := httptest.NewUnstartedServer(nil)
	web.Config = (&Server{Log: hclog.New(&hclog.LoggerOptions{Output: &log})}).HTTPServer()
	web.StartTLS()
	for i := range 20 {
		conn, err := net.Dial("tcp", web.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		send(t, conn, strings.Repeat("no TLS", i%2))
		_ = conn.(*net.TCPConn).CloseWrite()
		_, _ = io.Copy(io.Discard, conn)
		_ = conn.Close()
	}
	web.Close()
	if got := log.String(); strings.Count(got, "\n") != 1 || strings.Contains(got, "EOF") {
		t.Errorf("want one warning, and none for a TCP check:\n%s", got)
	}
}

func TestSuppressedLinesAreCounted(t *testing.T) {
	t.Parallel()
	const line = "http2: server connection error"
	var c connectionLog
	now := time.Now()
	for range 5 {
		c.admit(line, now)
	}
	if warn, _ := c.admit("http: Accept error: too many open files", now); !warn {
		t.Error("client errors suppressed a listener error")
	}
	if warn, suppressed := c.admit(line, now.Add(time.Minute)); !warn || suppressed != 4 {
		t.Errorf("a minute later: %t, %d", warn, suppressed)
	}
}
