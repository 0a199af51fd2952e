package daemon

import (
	"errors"
	"net"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

func TestAServerThatDoesNotStart(t *testing.T) {
	t.Parallel()
	_, err := Start(t.Context(), Options{Binary: "sh", Args: []string{"-c", "echo starting; echo 'the reason' >&2; exit 3"}})
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 3 || !strings.Contains(err.Error(), "the reason") {
		t.Errorf("got %v, want exit status 3 and the log", err)
	}
}

func TestStopReportsTheExitStatus(t *testing.T) {
	t.Parallel()
	p, err := Start(t.Context(), Options{Binary: "sh", Args: []string{"-c", "trap 'exit 4' TERM; echo x ready addr=http://host:9; while :; do sleep 0.01; done"}})
	if err != nil || p.Address() != "host:9" || p.State() != nil {
		t.Fatalf("%+v, %v", p, err)
	}
	if err := p.Stop(StopTimeout); err == nil || p.State().ExitCode() != 4 {
		t.Errorf("got %v, want exit status 4", err)
	}
	p.Kill() // killing a process that has exited must be harmless
}

func TestReadyLineSplitAcrossWrites(t *testing.T) {
	t.Parallel()
	w := &readyWriter{log: &Log{}, url: make(chan string, 1)}
	for _, b := range []byte("starting\nsignet ready addr=https://host:8200 sealed=true\n") {
		_, _ = w.Write([]byte{b})
	}
	close(w.url)
	if url := <-w.url; url != "https://host:8200" {
		t.Errorf("got %q", url)
	}
}

// This test is not parallel. A child forked by another test briefly inherits this process's
// listeners, which would keep them open.
func TestReservedAddress(t *testing.T) {
	address := AddressForTest(t)
	for range 2 { // before a server has used it, and after
		if _, err := net.Dial("tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Fatalf("got %v, want a refused connection", err)
		}
		for range 2000 {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil || l.Addr().String() == address {
				t.Fatalf("a server got %v, %v", l, err)
			}
			_ = l.Close()
		}
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		_ = l.Close()
	}
}

func TestEqualBuildsTakeTurns(t *testing.T) {
	t.Parallel()
	args := []string{t.TempDir()}
	unlock := lockBuild(args)
	lockBuild(append(args, "another"))()

	var released atomic.Bool
	time.AfterFunc(100*time.Millisecond, func() {
		released.Store(true)
		unlock()
	})
	lockBuild(args)()
	if !released.Load() {
		t.Error("the second build began before the first had finished")
	}
}
