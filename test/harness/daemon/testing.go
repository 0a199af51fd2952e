package daemon

import (
	"context"
	"fmt"
	"os"
	"testing"
)

// StartForTest runs [Binary] with args in a temporary directory. When the test ends, the server
// must stop cleanly.
func StartForTest(t testing.TB, args ...string) *Process {
	t.Helper()
	binary, err := Binary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	// Avoid t.Context: it is canceled before cleanups run, which would kill the server before it
	// can be stopped cleanly.
	p, err := Start(context.Background(), Options{Binary: binary, Args: args, Dir: dir, Env: []string{"TMPDIR=" + dir}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := p.Stop(StopTimeout); err != nil {
			t.Error(err)
		}
		p.Log.PrintIfFailed(t, "server")
	})
	return p
}

// AddressForTest is [ReserveAddress] for a test. The address suits a server that restarts, and
// stands for one that is down.
func AddressForTest(t testing.TB) string {
	t.Helper()
	return fmt.Sprintf("127.0.0.1:%d", PortsForTest(t, 1))
}

// PortsForTest reserves n consecutive loopback ports as [ReserveAddress] does, and returns the first.
func PortsForTest(t testing.TB, n int) int {
	t.Helper()
	first, err := reservePorts(n)
	if err != nil {
		t.Fatal(err)
	}
	return first
}

// PrintIfFailed prints the log if t has failed. Without -v it bypasses t.Log and writes to stderr,
// so that the test's failure messages come last and are easy to find.
func (l *Log) PrintIfFailed(t testing.TB, name string) {
	if !t.Failed() {
		return
	}
	out := t.Output()
	if !testing.Verbose() {
		out = os.Stderr
	}
	_, _ = fmt.Fprintf(out, "%s: log of %s:\n%s\n", t.Name(), name, l)
}
