package replica

import (
	"sync"
	"time"
)

const (
	// clockJump is the largest drift between the wall and monotonic clocks, from one observation to
	// the next, that does not count as a jump.
	clockJump = 5 * time.Second
	// clockHoldoff is how long irreversible work is suspended after a jump, so that an operator can
	// correct the clock.
	clockHoldoff = 10 * time.Minute
)

// clockMonitor detects clock jumps, so that nothing is destroyed on the basis of a wrong time.
type clockMonitor struct {
	mu    sync.Mutex
	last  time.Time // last observation, with its monotonic reading
	until time.Time // end of the holdoff; zero if there is none
}

// observe returns the signed size of a jump since the last observation, or 0.
func (k *clockMonitor) observe(now time.Time) (jumped time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.last.IsZero() {
		jumped = k.advance(now.Round(0).Sub(k.last.Round(0)), now.Sub(k.last), now)
	}
	k.last = now
	return jumped
}

// advance implements observe, given the time elapsed on both clocks. The caller holds mu.
func (k *clockMonitor) advance(wall, monotonic time.Duration, now time.Time) time.Duration {
	jump := wall - monotonic
	if jump.Abs() <= clockJump {
		return 0
	}
	k.until = now.Add(clockHoldoff)
	return jump
}

// begin starts monitoring at unseal. It suspends irreversible work in two cases.
//
// The first is a clock far ahead of the replicated time (the argument known). The node cannot tell
// a long downtime from a wrong clock.
//
// The second is a recent forward jump of the replicated time (at the time leapt). A node that has
// written with a wrong clock agrees with the replicated time, so without this check a restart would
// end its holdoff.
func (k *clockMonitor) begin(now, known, leapt time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.last.IsZero() || now.After(k.until) {
		k.until = time.Time{}
	}
	k.last = now
	wait := min(leapt.Add(clockHoldoff).Sub(now), clockHoldoff)
	if now.Sub(known) > clockHoldoff {
		wait = clockHoldoff
	}
	if wait > 0 && now.Add(wait).After(k.until) {
		k.until = now.Add(wait)
	}
}

// steady reports whether irreversible work is allowed.
func (k *clockMonitor) steady() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.until.IsZero() || time.Now().After(k.until) // both have monotonic readings
}
