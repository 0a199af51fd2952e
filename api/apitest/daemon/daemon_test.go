package daemon

import (
	"errors"
	"net"
	"os/exec"
	"runtime"
	"strings"
	"testing"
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
// sockets, which could keep the reserved port busy.
func TestFreeAddresses(t *testing.T) {
	address, err := ReserveAddress()
	if err != nil {
		t.Fatal(err)
	}
	runtime.GC()
	if reserve(address) == nil {
		t.Error("the address was reserved twice")
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	_ = l.Close()
}
