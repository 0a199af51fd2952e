package device

import (
	"context"
	"time"
)

const (
	minBackoff    = time.Second
	maxBackoff    = 30 * time.Second
	probeInterval = 20 * time.Second

	// exitGrace is how long a program gets to close its sessions before it is killed.
	exitGrace = time.Second
)

// supervise keeps the device's program running until ctx is done.
func (d *device) supervise(ctx context.Context) {
	select {
	case d.supervising <- struct{}{}:
		defer func() { <-d.supervising }()
	case <-ctx.Done():
		return
	}

	var retry <-chan time.Time
	if d.rejectedLogin() == "" {
		retry = time.After(0)
	} else {
		d.markUnavailable(ctx, pinRejected())
	}

	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		select {
		case <-retry:
		case <-d.retryNow:
		case <-ctx.Done():
			return
		}

		cause, worked := d.runProgram(ctx)
		if worked {
			backoff = minBackoff
		}

		retry = time.After(backoff)
		if cause == WrongPIN {
			retry = nil // only SIGHUP leads to another attempt
		}
	}
}

// runProgram runs the program once, and returns after it has exited. It reports why the run ended, and whether the
// device had been working until then.
func (d *device) runProgram(ctx context.Context) (cause Cause, worked bool) {
	d.countRestart()
	program, err := d.launch()
	if err != nil {
		reason := failuref(StartFailed, "its program can't be started; see the server log")
		d.markUnavailable(ctx, reason, "error", err)
		return reason.cause, false
	}
	conn := newConnection(program, &d.Config)

	reason := d.logIn(ctx, conn)
	if reason == nil {
		began := time.Now()
		d.markReady(ctx, conn)
		reason = d.watch(ctx, conn)
		worked = conn.signatures.Load() > 0 || time.Since(began) > maxBackoff
	}
	conn.fail(reason)

	d.endProgram(ctx, program, reason)
	return reason.cause, worked
}

// watch probes the device until the connection breaks or ctx is done, and returns the reason.
func (d *device) watch(ctx context.Context, conn *connection) *failure {
	defer closeWhenDone(ctx, conn)()

	for {
		select {
		case <-conn.broken:
			return conn.reason
		case <-time.After(probeInterval):
		case <-d.probeNow:
		}

		// A probe needs no slot. If it times out, the connection decides whether the device is hung or only slow.
		finished := make(chan struct{})
		_, reason := conn.call(Request{Op: OpProbe}, d.Timeout, func() { close(finished) })
		<-finished
		if reason != nil && reason.cause != Timeout {
			return reason
		}
	}
}

// endProgram reports the failure of a program whose connection is closed, and waits until the program has exited.
func (d *device) endProgram(ctx context.Context, program Program, reason *failure) {
	if reason.cause == Timeout {
		program.Kill()
	}

	select {
	case <-program.Exited():
		summary, stderr := program.Outcome()
		if reason.cause == Crashed {
			d.markUnavailable(ctx, failuref(Crashed, "%s", summary), "stderr", stderr)
			return
		}
	case <-time.After(exitGrace):
		program.Kill()
	}

	d.markUnavailable(ctx, reason)
	<-program.Exited()
}

// causeSealed ends the calls that are in progress when the node is sealed. It never appears in a status.
const causeSealed Cause = "sealed"

func closeWhenDone(ctx context.Context, conn *connection) (stop func() bool) {
	return context.AfterFunc(ctx, func() { conn.fail(&failure{cause: causeSealed}) })
}
