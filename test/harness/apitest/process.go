package apitest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// buffer collects the output of a node's processes.
type buffer = daemon.Log

// EndWithTest makes cmd receive sig when the test process exits. Unlike a cleanup function, this
// also works if the test times out. Call it before starting cmd.
func EndWithTest(cmd *exec.Cmd, sig syscall.Signal) { daemon.SignalOnParentExit(cmd, sig) }

// Start starts the server and waits until it is ready.
func (n *Node) Start() {
	n.t.Helper()
	if err := n.start(); err != nil {
		n.t.Fatalf("apitest: %v", err)
	}
}

// StartRefused expects the server to exit with status 1 during startup, and returns its output.
func (n *Node) StartRefused() string {
	n.t.Helper()
	before := len(n.Log())
	err := n.start()
	exit := (*exec.ExitError)(nil)
	if !errors.As(err, &exit) || exit.ExitCode() != 1 {
		n.t.Fatalf("apitest: the node should have refused to start with exit status 1: %v", err)
	}
	return n.Log()[before:]
}

func (n *Node) start() error {
	n.t.Helper()
	if n.Running() {
		return errors.New("the node is already running")
	}
	p, err := daemon.Start(context.Background(), n.processOptions())
	if err != nil {
		return err
	}
	n.setProcess(p)
	n.lives = append(n.lives, false)
	if n.o.temporary {
		n.findDevDirs()
	}
	return nil
}

func (n *Node) processOptions() daemon.Options {
	n.t.Helper()
	binary := daemon.Binary
	if n.o.hooked {
		binary = hookedBinary
	}
	o := daemon.Options{
		Binary: n.binary, Args: []string{"server", "--config", n.ConfigFile()}, Env: []string{"TMPDIR=" + n.dir}, Log: n.log,
		Launch: func(start func() error) error { return inNamespace(n.namespace, start) },
	}
	if o.Binary == "" {
		o.Binary = executable(n.t, binary)
	}
	if n.o.dev {
		o.Args = daemon.DevArgs(n.root)
		if !n.o.temporary {
			o.Args = append(o.Args, "--data-dir", n.o.dataDir)
		}
	}
	if n.o.hooked {
		o.Env = append(o.Env, n.hookEnv()...)
	}
	return o
}

// findDevDirs locates a development node's temporary directory.
func (n *Node) findDevDirs() {
	found, err := filepath.Glob(filepath.Join(n.dir, "signet-dev-*"))
	if err != nil || len(found) != 1 {
		n.t.Fatalf("apitest: a development node has one directory, found %v (%v)", found, err)
	}
	n.o.dataDir, n.o.auditDir = found[0], filepath.Join(found[0], "audit")
}

// Running reports whether the node has been started and not stopped.
func (n *Node) Running() bool {
	n.procMu.Lock()
	defer n.procMu.Unlock()
	return n.proc != nil
}

func (n *Node) setProcess(p *daemon.Process) (old *daemon.Process) {
	n.procMu.Lock()
	defer n.procMu.Unlock()
	old, n.proc = n.proc, p
	return old
}

// url returns the API's URL, or "" while the node is stopped.
func (n *Node) url() string {
	n.procMu.Lock()
	defer n.procMu.Unlock()
	if n.proc == nil {
		return ""
	}
	return n.proc.URL
}

// URL returns the API's URL. The node must be running.
func (n *Node) URL() string {
	n.t.Helper()
	url := n.url()
	if url == "" {
		n.t.Fatal("apitest: the node is not running")
	}
	return url
}

// Address returns the API's host and port.
func (n *Node) Address() string {
	n.t.Helper()
	_, address, _ := strings.Cut(n.URL(), "://")
	return address
}

// Pid returns the ID of the running process.
func (n *Node) Pid() int {
	n.procMu.Lock()
	defer n.procMu.Unlock()
	return n.proc.Pid()
}

// Stop ends the process with SIGTERM and expects exit status 0.
func (n *Node) Stop() {
	n.t.Helper()
	_ = n.URL() // fails the test unless the node is running
	p := n.setProcess(nil)
	// http.Server.Shutdown waits seconds for a connection that has not sent a request yet, so close
	// ours first.
	n.http.CloseIdleConnections()
	defer n.CloseIdle()
	if err := p.Stop(daemon.StopTimeout); err != nil {
		n.t.Errorf("apitest: %v", err)
	}
}

// Expect makes CheckAll tolerate a message in the node's server log that would normally fail the
// test. Use it when a test provokes that message on purpose, for example with a failing disk.
func (n *Node) Expect(alarm string) { n.expected = alarm }

// Exited reports whether the process has exited on its own. Call [Node.Exit] to get the exit
// status.
func (n *Node) Exited() bool {
	n.procMu.Lock()
	defer n.procMu.Unlock()
	return n.proc != nil && n.proc.State() != nil
}

// TryStart is like Start, but if the server refuses to start it returns the server's output.
func (n *Node) TryStart() (printed string, refused bool) {
	n.t.Helper()
	before := len(n.Log())
	err := n.start()
	if err == nil {
		return "", false
	}
	if exit := (*exec.ExitError)(nil); !errors.As(err, &exit) || exit.ExitCode() != 1 {
		n.t.Fatalf("apitest: %v", err)
	}
	return n.Log()[before:], true
}

// Exit waits for the process to exit on its own and returns its status.
func (n *Node) Exit() int {
	n.t.Helper()
	_ = n.URL() // fails the test unless the node is running
	p := n.setProcess(nil)
	n.markKilled()
	defer n.CloseIdle()
	if err := p.Wait(daemon.StopTimeout); err != nil {
		n.t.Errorf("apitest: %v", err)
	}
	return p.State().ExitCode()
}

// Signal sends the running process a signal. After SIGSTOP it waits until the process has stopped.
func (n *Node) Signal(sig syscall.Signal) {
	n.t.Helper()
	if err := syscall.Kill(n.Pid(), sig); err != nil {
		n.t.Fatal(err)
	}
	// A stop begins only when one thread takes the signal. If that thread is waiting for the disk, the
	// others go on serving requests.
	for end := time.Now().Add(time.Minute); sig == syscall.SIGSTOP && !frozen(n.Pid()); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			n.t.Fatalf("%s does not stop", n.ID())
		}
	}
}

// frozen reports whether all threads of a process are stopped. Without /proc it reports true.
func frozen(pid int) bool {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	for _, path := range threads {
		stat, err := os.ReadFile(path)
		_, state, _ := strings.Cut(string(stat), ") ")
		if err == nil && !strings.HasPrefix(state, "T") && !strings.HasPrefix(state, "t") {
			return false
		}
	}
	return true
}

// Kill ends the process with SIGKILL.
func (n *Node) Kill() {
	n.t.Helper()
	_ = n.URL() // fails the test unless the node is running
	p := n.setProcess(nil)
	n.markKilled()
	p.Kill()
	n.CloseIdle()
}

// Restart stops and starts the node. Except in development mode, it comes back sealed.
func (n *Node) Restart() {
	n.t.Helper()
	n.Stop()
	n.Start()
}
