package device

import (
	"context"
	"fmt"
	"maps"
	"time"
)

// A State says whether a node can use a device.
type State string

// The states. The node sends requests to a device that is Ready or Degraded.
const (
	Stopped     State = "stopped" // the node is sealed
	Starting    State = "starting"
	Ready       State = "ready"
	Degraded    State = "degraded" // the program is running, but a key has recently failed to sign
	Unavailable State = "unavailable"
)

// Status describes a device on this node. The counters begin when the node starts.
type Status struct {
	Name      string
	KeyPrefix string

	State   State
	Cause   Cause  // set if the state is Degraded or Unavailable
	Message string // explains Cause
	Since   time.Time
	AllKeys bool // the state is Degraded, and no key seems to work, even with a fresh program

	MaxParallel int
	InFlight    int
	Waiting     int

	Signatures uint64           // signatures that passed verification
	Restarts   uint64           // attempts to start the program after a failure
	Overloads  uint64           // requests that didn't get a slot
	Failures   map[Cause]uint64 // cause → number of failed signatures
	Outages    uint64           // times that the device has become Unavailable
	LastOutage Cause
}

// Status returns the status of each device, sorted by name. It doesn't contact the devices.
func (s *Set) Status() []Status {
	var all []Status
	for _, d := range s.devices {
		all = append(all, d.currentStatus())
	}
	return all
}

func (d *device) currentStatus() Status {
	d.mu.Lock()
	defer d.mu.Unlock()

	status := d.status
	status.Failures = maps.Clone(status.Failures)
	free, waiting := d.queue.counts()
	status.InFlight = d.MaxParallel - free
	status.Waiting = waiting
	if status.State != Ready {
		return status
	}

	if d.conn.isBroken() { // supervise is still waiting for the program to exit
		status.enter(Unavailable, *d.conn.reason)
		return status
	}

	if stall := d.health.stall; stall.lasting {
		status.degrade(stall.key, stall.failure, stall.since)
		status.Message += "; no key has signed since, and restarting the program didn't help"
		status.AllKeys = stall.allKeys
	} else if key, latest := d.health.latestFailure(time.Now()); latest != nil {
		status.degrade(key, latest.failure, latest.since)
	}
	return status
}

func (s *Status) degrade(key string, reason failure, since time.Time) {
	s.State = Degraded
	s.Cause = reason.cause
	s.Message = fmt.Sprintf("it can't sign with the key %q: %s", key, reason.message)
	s.Since = since
}

func (s *Status) enter(state State, reason failure) {
	if s.State != state {
		s.Since = time.Now()
	}
	s.State = state
	s.Cause = reason.cause
	s.Message = reason.message
}

func (d *device) markStarting(ctx context.Context) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.status.enter(Starting, failure{})
	d.starting, d.endStart = context.WithTimeout(ctx, d.Timeout)
}

func (d *device) markStopped() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.status.enter(Stopped, failure{})
	d.conn = nil
}

// markReady makes conn available to requests, unless the node has been sealed in the meantime.
func (d *device) markReady(ctx context.Context, conn *connection) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if ctx.Err() != nil {
		return
	}

	if d.status.State == Ready {
		d.log.Info("device program replaced")
	} else {
		d.log.Info("device ready")
		d.health.forgetFailures()
	}
	conn.program.Messages() // what a library prints during a successful start doesn't explain a later failure

	d.status.enter(Ready, failure{})
	d.conn = conn
	d.endStart()
}

// markUnavailable is the opposite of markReady. It logs a failure that repeats only once. conn may be nil.
func (d *device) markUnavailable(ctx context.Context, reason *failure, conn *connection) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if ctx.Err() != nil {
		return
	}

	if d.status.Cause != reason.cause || d.status.Message != reason.message {
		d.log.Error("device unavailable", reason.logFields(conn)...)
	}
	if d.status.State != Unavailable {
		d.status.Outages++
	}
	d.status.LastOutage = reason.cause
	d.status.enter(Unavailable, *reason)
	d.conn = nil
	d.endStart()
}

func (d *device) countRestart() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.status.State == Unavailable {
		d.status.Restarts++
	}
}

func (d *device) countOverload() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.status.Overloads++
}

func (d *device) countStart() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.health.started(time.Now())
}

func (d *device) countSignature(request Request) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.status.Signatures++
	d.health.signed(request, time.Now())
}

// countTrialFailure records the failure of a key that isn't adopted yet, which never shows in the status.
func (d *device) countTrialFailure(reason *failure) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if reason.unexplained() {
		d.health.failedInDoubt(time.Now())
	}
}

func (d *device) hasWorked(request Request) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.health.hasWorked(request)
}

// countFailure records a failed signature, and reports whether the device gave no reason, but the options could be
// the reason. Callers choose the options, so such a failure must not make the device look unhealthy.
func (d *device) countFailure(request Request, reason *failure) (inDoubt bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.status.Failures[reason.cause]++

	replaced := reason.from != nil && reason.from != d.conn
	switch {
	case d.status.State != Ready, replaced, reason.cause == Throttled, reason.cause == Unsupported:
		return false
	case reason.unexplained() && d.health.doubts(request):
		d.health.failedInDoubt(time.Now())
		return true
	}

	isNew := d.health.failed(request.Key, reason, time.Now())
	if isNew {
		d.log.With("key", request.Key).Error("device failed to sign", reason.logFields(d.conn)...)
	}
	return false
}
