package raftstore

import (
	"context"
	"io"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/poll"
)

// A request that timed out must not be delivered when the network recovers. Its caller was told
// that the outcome is unknown and may have made later writes.
func TestARequestThatTimedOutIsNotDelivered(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("depends on the socket buffer sizes of Linux")
	}
	t.Parallel()
	c := newMesh(t, 2)
	var received atomic.Int32
	c.stores[0].HandlePeers(func(context.Context, string, string, []byte) ([]byte, error) {
		received.Add(1)
		return nil, nil
	})
	network := newStallingProxy(t, c.stores[0].port.listener.Addr().String())
	there := *c.memberList.Member("node0")
	there.Address = network.address
	must(t, c.stores[1].SetMemberList(c.memberList.With(there)))
	ask := func(timeout time.Duration) error {
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		defer cancel()
		_, err := c.stores[1].CallPeer(ctx, "node0", "write", make([]byte, 24<<10))
		return err
	}
	must(t, ask(testTimeout))
	network.stall()
	wantErr(t, ask(time.Second), ErrNoAnswer)
	network.resume()
	if !poll.Within(beforeIdleTimeout, func() bool { return network.ended.Load() > 0 }) {
		t.Fatal("the connection is still open")
	}
	time.Sleep(100 * time.Millisecond)
	if n := received.Load(); n != 1 {
		t.Errorf("the request that timed out was delivered all the same: the handler had %d requests", n)
	}
}

// stallingProxy is a TCP proxy that can pause. Its receive buffer is small, so most data stays in
// the sender's kernel.
type stallingProxy struct {
	address string
	moving  sync.RWMutex
	ended   atomic.Int32 // number of connections that the sender has closed
}

func newStallingProxy(t *testing.T, to string) *stallingProxy {
	small := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) (err error) {
		_ = raw.Control(func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 4096) })
		return err
	}}
	l, err := small.Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = l.Close() })
	s := &stallingProxy{address: l.Addr().String()}
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", to)
			if err != nil {
				_ = in.Close()
				continue
			}
			go func() {
				_, _ = io.Copy(in, out)
				_ = in.Close()
			}()
			go s.forward(out, in)
		}
	}()
	return s
}

func (s *stallingProxy) stall()  { s.moving.Lock() }
func (s *stallingProxy) resume() { s.moving.Unlock() }

func (s *stallingProxy) forward(out, in net.Conn) {
	defer func() { _ = out.Close() }()
	for b := make([]byte, 1024); ; {
		n, err := in.Read(b)
		if err != nil {
			s.ended.Add(1)
			return
		}
		s.moving.RLock() // the test pauses the proxy by holding the write lock
		_, err = out.Write(b[:n])
		s.moving.RUnlock()
		if err != nil {
			return
		}
	}
}
