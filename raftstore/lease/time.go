package lease

import (
	"math"
	"time"
)

// Protocol timings. Booking is 10% longer than Duration, so the leader never considers a lease
// expired before its holder does, even if the leader's clock runs 10% faster.
const (
	// Duration is how long a lease lasts on the holder's clock, counted from just before the
	// request. Changing it needs a new cluster feature level, because all nodes must use the same
	// value. The constant issuerstate.RetirementLag also depends on it.
	Duration = 2 * time.Second

	// Booking is how long the leader assumes that a lease lasts, counted on its own clock from the
	// request's arrival. A new leader also waits this long for its predecessors' leases to expire.
	Booking = Duration + Duration/10

	// Renewal is how often a node asks the leader to renew its lease.
	Renewal = 500 * time.Millisecond

	// RoundTimeout is how long the leader waits for the voters to confirm its term before it may
	// start a new [Round].
	RoundTimeout = time.Second
)

// Instant is a reading of a node's CLOCK_BOOTTIME, in nanoseconds. That clock never goes backwards
// and, unlike Go's monotonic clock, keeps running during suspend. Instants are not comparable
// across nodes or reboots.
type Instant int64

// after returns i+d, saturating on overflow.
func (i Instant) after(d time.Duration) Instant {
	if i > math.MaxInt64-Instant(d) {
		return math.MaxInt64
	}
	return i + Instant(d)
}
