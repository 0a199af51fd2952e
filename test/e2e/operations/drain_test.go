//go:build slow

package operations_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// A graceful stop refuses new connections and completes in-flight requests, including writes. The
// stop is the last record in the audit log.
func TestShutdownCompletesInFlightRequests(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t)
	address := n.Address()
	sign, create := `{"input":"aGk="}`, `{"type":"rsa-2048"}`
	signing := startRequest(t, n, "transit/sign/web", sign)
	creating := startRequest(t, n, "transit/keys/late", create)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		n.Stop() // Stop fails the test unless the exit status is 0
	}()
	poll.Eventually(t, "the node takes no connection any more", func() bool {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			_ = conn.Close()
		}
		return errors.Is(err, syscall.ECONNREFUSED)
	})
	select {
	case <-stopped:
		t.Fatal("the node stopped while requests were under way")
	default:
	}
	for conn, body := range map[net.Conn]string{signing: sign, creating: create} {
		_, err := io.WriteString(conn, body[1:])
		apitest.NoError(t, err)
		apitest.WantStatus(t, readReply(t, conn), 200)
	}
	<-stopped

	all := fixture.Records(t, n, func(audit.Parsed) bool { return true })
	if last := all[len(all)-1]; last.Operation != "node/stop" || last.Outcome != audit.OutcomeOK {
		t.Errorf("the audit log ends with %s %s, want node/stop", last.Operation, last.Outcome)
	}
	n.Start()
	n.Unseal()
	apitest.WantStatus(t, n.Get("transit/keys/late", n.Root()), 200)
}

// startRequest starts a request, waits until the handler asks for the body, and sends only its first byte.
func startRequest(t *testing.T, n *apitest.Node, path, body string) net.Conn {
	t.Helper()
	conn := dialRaw(t, n, fmt.Sprintf("POST /v1/%s HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Vault-Token: %s\r\nExpect: 100-continue\r\nContent-Length: %d\r\n\r\n", path, n.Root(), len(body)))
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	apitest.NoError(t, err)
	if resp.StatusCode != http.StatusContinue {
		t.Fatalf("the node answered %d before the body", resp.StatusCode)
	}
	_, err = io.WriteString(conn, body[:1])
	apitest.NoError(t, err)
	return conn
}

// A node stops gracefully even when it is at its connection limit.
func TestShutdownAtConnectionLimit(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Connections(20))
	for i := range 30 {
		dialFrom(t, n, fmt.Sprintf("127.0.0.%d", 2+i))
	}
	n.Stop()
}

// Clients at two IP addresses hold many idle connections or unfinished requests. This must not lock
// out other clients. Health checks work even at the connection limit.
func TestHeldConnectionsDoNotLockOutClients(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t, apitest.Connections(40))
	t.Cleanup(func() { // runs after the connections are closed, which the node notices a moment later
		poll.Eventually(t, "the node has room for connections", func() bool {
			n.CloseIdle()
			return n.Get("sys/init", "").Status == 200
		})
	})
	m := fixture.NewMachine(t, n, "shop", object{"token_policies": "default"})
	works := func(when string) {
		t.Helper()
		n.CloseIdle()
		for what, r := range map[string]apitest.Reply{
			"sign": n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), "health": n.Get("sys/health", ""), "login": m.Login(n),
			"revoke": n.Post("auth/token/revoke", n.Root(), object{"token": n.NewToken("default")}),
		} {
			if r.Status/100 != 2 {
				t.Errorf("%s: %s gets %s", when, what, r)
			}
		}
	}
	for range 60 {
		dialFrom(t, n, "127.0.0.2")
		dialFrom(t, n, "127.0.0.3")
	}
	works("silent connections")

	// busy starts a request, never sends its body, and returns the response status. Status 100
	// (Continue) means that the server accepted the request.
	busy := func(source string) (status int) {
		conn := dialFrom(t, n, source)
		apitest.NoError(t, conn.SetDeadline(time.Now().Add(60*time.Second)))
		_, err := io.WriteString(conn, "POST /v1/transit/sign/web HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Vault-Token: "+n.Root()+"\r\nExpect: 100-continue\r\nContent-Length: 2000000\r\n\r\n")
		apitest.NoError(t, err)
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			return 0
		}
		return resp.StatusCode
	}
	served := map[string]int{}
	for range 30 {
		for _, source := range []string{"127.0.0.2", "127.0.0.3"} {
			if busy(source) == http.StatusContinue {
				served[source]++
			}
		}
	}
	if served["127.0.0.2"] == 0 || served["127.0.0.2"]+served["127.0.0.3"] > 30 {
		t.Errorf("two addresses of which each takes all it gets have %v of 40 connections", served)
	}
	works("requests that do not end")

	n.CloseIdle()
	for i := range 40 {
		busy(fmt.Sprintf("127.0.1.%d", 1+i))
	}
	apitest.WantStatus(t, n.Get("sys/health", ""), 200)
	apitest.WantStatus(t, n.Get("sys/seal-status", ""), 200)
	apitest.WantError(t, n.Get("transit/keys/web", n.Root()), 503, "overloaded")
}

func dialFrom(t *testing.T, n *apitest.Node, source string) net.Conn {
	t.Helper()
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}, Timeout: 60 * time.Second}
	conn, err := d.Dial("tcp", n.Address())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// A slow body times out after a minute and slow headers after ten seconds. Neither request
// succeeds, and the node keeps serving other clients.
func TestSlowRequestsAreCutOff(t *testing.T) {
	if !apitest.Long() {
		t.Skip("takes over a minute; SIGNET_TEST_LONG=1 runs it")
	}
	t.Parallel()
	n := fixture.NodeWithKeys(t)
	for what, c := range map[string]struct {
		text  string
		bound time.Duration
	}{
		"body": {requestHead("POST", "/v1/transit/sign/web", n.Root(), 1000), 90 * time.Second},
		"head": {"POST /v1/transit/sign/web HTTP/1.1\r\nHost: ", 30 * time.Second},
	} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			conn := dialRaw(t, n, c.text)
			apitest.NoError(t, conn.SetDeadline(time.Now().Add(c.bound)))
			go func() {
				for { // send bytes until the server or the test closes the connection
					if _, err := io.WriteString(conn, "a"); err != nil {
						return
					}
					time.Sleep(time.Second)
				}
			}()
			got, err := io.ReadAll(conn)
			var timeout net.Error
			if errors.As(err, &timeout) && timeout.Timeout() {
				t.Fatalf("a slow %s is still waited for after %s", what, c.bound)
			}
			if strings.Contains(string(got), " 200 ") {
				t.Errorf("a slow %s is answered %s", what, got)
			}
		})
	}
	apitest.WantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
}
