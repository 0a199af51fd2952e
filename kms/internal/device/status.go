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

// degradedFor is how long the status shows a key's failure, unless the key signs again.
const degradedFor = 5 * time.Minute

// Status describes a device on this node. The counters begin when the node starts.
type Status struct {
	Name      string
	KeyPrefix string

	State   State
	Cause   Cause  // set if the state is Degraded or Unavailable
	Message string // explains Cause
	Since   time.Time

	MaxParallel int
	InFlight    int
	Waiting     int

	Signatures uint64           // signatures that passed verification
	Restarts   uint64           // attempts to start the program after a failure
	Overloads  uint64           // requests that didn't get a slot
	Failures   map[Cause]uint64 // cause → number of failed signatures
}

// A keyFailure is the most recent failure to sign with a key.
type keyFailure struct {
	failure
	key string
	at  time.Time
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
	status.InFlight = len(d.slots)
	status.Waiting = int(d.waiting.Load())
	if status.State != Ready {
		return status
	}

	select {
	case <-d.conn.broken: // supervise is still waiting for the program to exit
		status.enter(Unavailable, *d.conn.reason)
		return status
	default:
	}

	if last := d.keyFailure; time.Since(last.at) < degradedFor {
		status.State = Degraded
		status.Cause = last.cause
		status.Message = fmt.Sprintf("it can't sign with the key %q: %s", last.key, last.message)
		status.Since = last.at
	}
	return status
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

	d.log.Info("device ready")
	d.status.enter(Ready, failure{})
	d.conn = conn
	d.keyFailure = keyFailure{}
	d.endStart()
}

// markUnavailable is the opposite of markReady. It logs a failure that repeats only once.
func (d *device) markUnavailable(ctx context.Context, reason *failure, logFields ...any) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if ctx.Err() != nil {
		return
	}

	if d.status.Cause != reason.cause || d.status.Message != reason.message {
		d.log.With("cause", string(reason.cause), "reason", reason.message).Error("device unavailable", logFields...)
	}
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

func (d *device) countSignature(key string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.status.Signatures++
	if d.keyFailure.key == key {
		d.keyFailure = keyFailure{}
	}
}

func (d *device) countFailure(key string, reason *failure) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.status.Failures[reason.cause]++

	// Callers choose the options, so an unsupported one must not make the device look unhealthy.
	if reason.cause == Unsupported || d.status.State != Ready {
		return
	}

	repeated := d.keyFailure.cause == reason.cause && time.Since(d.keyFailure.at) < degradedFor
	if !repeated {
		d.log.Error("device failed to sign", "key", key, "cause", string(reason.cause), "reason", reason.message)
	}
	d.keyFailure = keyFailure{failure: *reason, key: key, at: time.Now()}
}
