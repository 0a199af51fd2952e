package rest_test

import (
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

// onSimulatedClock is like synctest.Test, but starts at the present. All nodes in a process share Raft's metrics. If a
// summary were created in the year 2000, the next node on the real clock would block for minutes while it caught up.
func onSimulatedClock(t *testing.T, test func(*testing.T)) {
	t.Helper()
	present := time.Now().Round(0)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(present))
		test(t)
	})
}

// connectInMemory serves one connection without a socket, so that its timeouts follow the clock of testing/synctest.
// The client gives up after the time limit of a small body, but well before that of a large one.
func connectInMemory(t *testing.T, web *http.Server) net.Conn {
	t.Helper()
	client, server := net.Pipe()
	l := make(pipeListener, 1)
	l <- server
	go func() { _ = web.Serve(l) }()
	t.Cleanup(func() {
		_ = client.Close()
		_ = web.Close()
		time.Sleep(time.Second) // net/http lingers after an unread body, and the clock stops when the test ends
	})

	if err := client.SetDeadline(time.Now().Add(headerTime + 2*smallBodyTime)); err != nil {
		t.Fatal(err)
	}
	return client
}

// pipeListener accepts the connections that are sent to it.
type pipeListener chan net.Conn

func (l pipeListener) Accept() (net.Conn, error) {
	conn, open := <-l
	if !open {
		return nil, net.ErrClosed
	}
	return conn, nil
}

func (l pipeListener) Close() error {
	close(l)
	return nil
}

func (pipeListener) Addr() net.Addr { return &net.TCPAddr{} }
