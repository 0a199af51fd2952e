package daemon

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"
)

// These timeouts are long enough for a busy machine.
const (
	StartTimeout = 60 * time.Second
	StopTimeout  = 40 * time.Second
)

// Options describes a process to start. Only Binary is required.
type Options struct {
	Binary string
	Args   []string
	Dir    string   // working directory; created if necessary
	Env    []string // environment variables, in addition to those of the calling process
	Log    *Log     // destination of stdout and stderr; may be reused for later processes

	// Launch wraps the call that creates the process, for example to enter a network namespace.
	Launch func(start func() error) error
}

// A Process is a server that has been started.
type Process struct {
	URL         string        // base URL of the API, as printed by the server when it became ready
	StartupTime time.Duration // time from starting the process until it reported being ready
	Log         *Log

	cmd    *exec.Cmd
	exited chan struct{}
	err    error // result of cmd.Wait; set before exited is closed
}

// Start runs a server and waits until it prints "NAME ready addr=URL" on stdout. If the server fails
// before that, the error wraps an [exec.ExitError]. Canceling ctx kills the server.
func Start(ctx context.Context, o Options) (*Process, error) {
	if o.Dir != "" {
		if err := os.MkdirAll(o.Dir, 0o700); err != nil {
			return nil, err
		}
	}
	if o.Log == nil {
		o.Log = &Log{}
	}
	if o.Launch == nil {
		o.Launch = func(start func() error) error { return start() }
	}
	p := &Process{Log: o.Log, cmd: exec.CommandContext(ctx, o.Binary, o.Args...), exited: make(chan struct{})}
	stdout := &readyWriter{log: o.Log, url: make(chan string, 1)}
	p.cmd.Dir, p.cmd.Stdout, p.cmd.Stderr = o.Dir, stdout, o.Log
	p.cmd.Env = append(p.cmd.Environ(), o.Env...)
	SignalOnParentExit(p.cmd, syscall.SIGKILL)
	began := time.Now()
	start := func() error { return o.Launch(p.cmd.Start) }
	wait := func() {
		p.err = p.cmd.Wait()
		close(p.exited)
	}
	if err := StartOnOwnThread(start, wait); err != nil {
		return nil, err
	}
	select {
	case p.URL = <-stdout.url:
	case <-p.exited:
		if len(stdout.url) == 0 {
			return nil, p.withLog(fmt.Errorf("the server exited before it was ready: %w", &exec.ExitError{ProcessState: p.State()}))
		}
		p.URL = <-stdout.url
	case <-time.After(StartTimeout):
		p.Kill()
		return nil, p.withLog(fmt.Errorf("the server was not ready after %s", StartTimeout))
	}
	p.StartupTime = time.Since(began)
	return p, nil
}

// Address returns the host and port of the API.
func (p *Process) Address() string {
	_, address, _ := strings.Cut(p.URL, "://")
	return address
}

// Pid returns the process ID.
func (p *Process) Pid() int { return p.cmd.Process.Pid }

// State returns the exit state, or nil while the process is running.
func (p *Process) State() *os.ProcessState {
	select {
	case <-p.exited:
		return p.cmd.ProcessState
	default:
		return nil
	}
}

// Stop sends SIGTERM. It returns an error unless the process exits with status 0 within timeout.
func (p *Process) Stop(timeout time.Duration) error {
	_ = p.cmd.Process.Signal(syscall.SIGTERM) // the process may have exited already
	if err := p.Wait(timeout); err != nil || p.err == nil {
		return err
	}
	return p.withLog(fmt.Errorf("the server did not stop cleanly: %w", p.err))
}

// Wait waits for the process to exit with any status. On timeout, it dumps the process's goroutines
// to p.Log, kills the process and returns an error.
func (p *Process) Wait(timeout time.Duration) error {
	select {
	case <-p.exited:
		return nil
	case <-time.After(timeout):
	}
	_ = p.cmd.Process.Signal(syscall.SIGQUIT)
	defer time.AfterFunc(2*time.Second, p.Kill).Stop()
	<-p.exited
	return fmt.Errorf("the server did not exit within %s", timeout)
}

// Kill sends SIGKILL and waits for the process to exit. It is safe to call after the process has
// exited.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill()
	<-p.exited
}

// withLog appends the end of the log to err.
func (p *Process) withLog(err error) error {
	log := strings.TrimSpace(p.Log.String())
	return fmt.Errorf("%w\n%s", err, log[max(0, len(log)-1000):])
}

// readyWriter copies a server's stdout to its log. It also extracts the URL from the "NAME ready
// addr=URL" line.
type readyWriter struct {
	log     *Log
	partial string // output received since the last newline
	url     chan string
}

func (w *readyWriter) Write(p []byte) (int, error) {
	n, err := w.log.Write(p)
	lines := strings.Split(w.partial+string(p), "\n")
	w.partial = lines[len(lines)-1]
	for _, line := range lines[:len(lines)-1] {
		if _, rest, ok := strings.Cut(line, " ready addr="); ok && len(w.url) == 0 {
			url, _, _ := strings.Cut(rest, " ")
			w.url <- url
		}
	}
	return n, err
}

// A Log collects process output in memory. It is safe for concurrent use.
type Log struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.Write(p)
}

func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.String()
}
