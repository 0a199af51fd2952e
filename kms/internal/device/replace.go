package device

import (
	"context"
	"time"
)

// refreshTimeout is how long an administrator's request waits for a fresh program.
const refreshTimeout = 10 * time.Second

// A refreshRequest asks for a program that starts after the request was made.
type refreshRequest struct {
	done   chan struct{}
	reason *failure // why the program didn't start; set before done is closed
}

// refresh replaces the running program, because many libraries read their keys only once. Concurrent calls share one
// replacement. If it returns a failure, the device's keys may be out of date.
func (d *device) refresh(ctx context.Context) *failure {
	d.mu.Lock()
	conn := d.conn
	if conn != nil && d.refreshWanted == nil {
		d.refreshWanted = &refreshRequest{done: make(chan struct{})}
	}
	request := d.refreshWanted
	d.mu.Unlock()
	if conn == nil {
		return nil // no program is running, so the next one is fresh anyway
	}
	notify(d.probeNow)

	ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	select {
	case <-request.done:
		return request.reason
	case <-ctx.Done():
		return failuref(Timeout, "the node is still reading the device's keys again, so try again shortly")
	}
}

// takeRefreshRequest returns the function that reports the result of a start to those who have asked for one.
func (d *device) takeRefreshRequest() (respond func(*failure)) {
	d.mu.Lock()
	defer d.mu.Unlock()

	request := d.refreshWanted
	d.refreshWanted = nil
	return func(reason *failure) {
		if request != nil {
			request.reason = reason
			close(request.done)
		}
	}
}

// replacementTime returns when to replace the running program, or zero.
func (d *device) replacementTime() time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()

	due := earliest(d.health.stall.due, d.health.keyDue)
	if d.refreshWanted != nil {
		due = earliest(due, d.health.lastStart.Add(minBackoff))
	}
	return due
}

// replace starts a fresh program beside the running one, so that no request fails for the lack of a program. It returns
// the connection that is in use afterward. Only one of the two programs is left by then.
func (d *device) replace(ctx context.Context, old *connection, forced bool) *connection {
	respond := d.takeRefreshRequest()
	fresh, reason := d.start(ctx)
	if reason == nil {
		d.markReady(ctx, fresh)
		respond(nil)

		if ctx.Err() == nil {
			old.users.Wait()
		} else { // markReady may have left old in use, and Wait can panic if it gains a user
			old.fail(&failure{cause: causeSealed})
		}
		old.fail(&failure{cause: causeReplaced})
		old.awaitExit()
		return fresh
	}

	respond(explainStaleKeys(reason))
	if fresh != nil {
		fresh.fail(reason)
		fresh.awaitExit()
	}
	if ctx.Err() != nil {
		return old
	}

	if time.Since(d.replaceFailedAt) >= keyPatience || forced {
		d.log.Warn("can't start a second program for the device", reason.logFields(fresh)...)
	}
	d.replaceFailedAt = time.Now()

	// Some tokens accept only one process. A program that can still sign is worth more than the chance of a better one.
	if reason.cause == Unreachable && (forced || d.nothingSigns()) {
		old.fail(reason)
	}
	return old
}

func (d *device) nothingSigns() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.health.nothingSigns(time.Now())
}

// explainStaleKeys tells an administrator why a second program didn't start.
func explainStaleKeys(reason *failure) *failure {
	const format = "the node can't read the device's keys again (%s: %s)"
	if reason.cause == Unreachable {
		return failuref(reason.cause, format+"; if the token accepts only one process, send SIGHUP to the node now, "+
			"which interrupts signing briefly", reason.cause, reason.message)
	}
	return failuref(reason.cause, format, reason.cause, reason.message)
}
