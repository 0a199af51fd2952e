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

// These causes never appear in a status.
const (
	causeSealed   Cause = "sealed"   // ends the calls that are in progress when the node is sealed
	causeReplaced Cause = "replaced" // ends a program that no request is waiting for anymore
)

// supervise keeps the device's program running until ctx is done.
func (d *device) supervise(ctx context.Context) {
	select {
	case d.supervising <- struct{}{}:
		defer func() { <-d.supervising }()
	case <-ctx.Done():
		return
	}

	d.awaitsSignal = d.rejectedLogin() != ""
	if d.awaitsSignal {
		d.markUnavailable(ctx, pinRejected(), nil)
	}

	for backoff := time.Duration(0); ; {
		var retry <-chan time.Time
		if !d.awaitsSignal {
			retry = time.After(backoff)
		}

		select {
		case <-retry:
		case <-d.retryNow:
			d.awaitsSignal = false
		case <-ctx.Done():
			return
		}

		backoff = min(2*backoff, maxBackoff)
		if worked := d.runUntilOutage(ctx); worked || backoff == 0 {
			backoff = minBackoff
		}
	}
}

// runUntilOutage runs a program and its replacements, and returns after the last one has exited. It reports whether the
// device had been working until then.
func (d *device) runUntilOutage(ctx context.Context) (worked bool) {
	d.countRestart()
	conn, reason := d.start(ctx)
	if conn == nil {
		d.markUnavailable(ctx, reason, nil)
		return false
	}

	if reason == nil {
		began := time.Now()
		d.markReady(ctx, conn)
		conn = d.watch(ctx, conn)
		reason = conn.reason
		worked = conn.signatures.Load() > 0 || time.Since(began) > maxBackoff
	}
	conn.fail(reason)

	if conn.end() && reason.cause == Crashed {
		reason = failuref(Crashed, "%s", conn.program.Outcome())
	}
	if d.awaitsSignal {
		reason = pinRejected() // the rejection may have come from a second program, and is what keeps the device down
	}
	d.markUnavailable(ctx, reason, conn)
	d.takeRefreshRequest()(reason)
	<-conn.program.Exited()
	return worked
}

// start launches a program, and has it log in. The connection is nil if there is no program to end.
func (d *device) start(ctx context.Context) (*connection, *failure) {
	defer d.countStart()
	if d.awaitsSignal {
		return nil, pinRejected()
	}

	program, err := d.launch()
	if err != nil {
		reason := failuref(StartFailed, "its program can't be started; see the server log")
		reason.err = err
		return nil, reason
	}

	conn := newConnection(program, &d.Config)
	reason := d.logIn(ctx, conn)
	d.awaitsSignal = reason != nil && reason.cause == WrongPIN
	if reason == nil {
		d.replaceFailedAt = time.Time{}
		go closeWhenDone(ctx, conn)
	}
	return conn, reason
}

// watch probes the device, and replaces its program when that is due. It returns the last connection once that has
// broken.
func (d *device) watch(ctx context.Context, conn *connection) *connection {
	for {
		forced := d.awaitReplacement(conn)
		if ctx.Err() != nil {
			conn.fail(&failure{cause: causeSealed})
		}
		if conn.isBroken() {
			return conn
		}
		conn = d.replace(ctx, conn, forced)
	}
}

// awaitReplacement probes the device until the connection breaks or a replacement is due. It reports whether an
// operator has asked for the replacement.
func (d *device) awaitReplacement(conn *connection) (forced bool) {
	for {
		wait := probeInterval
		if due := d.replacementTime(); !due.IsZero() {
			wait = min(wait, time.Until(due))
		}
		if wait <= 0 {
			return false
		}

		select {
		case <-conn.broken:
			return false
		case <-time.After(wait):
		case <-d.probeNow:
		case <-d.retryNow:
			// SIGHUP also rotates logs, so it counts only after an error message has asked for it.
			if d.awaitsSignal || time.Since(d.replaceFailedAt) < keyPatience {
				forced = !d.awaitsSignal
				d.awaitsSignal = false
				return forced
			}
		}
		d.probe(conn)
	}
}

// probe breaks the connection if the device fails a probe. A probe needs no slot. If it times out, the connection
// decides whether the device is hung or only slow.
func (d *device) probe(conn *connection) {
	finished := make(chan struct{})
	_, reason := conn.call(Request{Op: OpProbe}, d.Timeout, func() { close(finished) })
	<-finished
	if reason != nil && reason.cause != Timeout && reason.cause != Throttled {
		conn.fail(reason)
	}
}

// closeWhenDone waits until ctx is done or the connection has broken, and then makes sure that it is closed.
func closeWhenDone(ctx context.Context, conn *connection) {
	select {
	case <-ctx.Done():
		conn.fail(&failure{cause: causeSealed})
	case <-conn.broken:
	}
}
