package lease

import "sync/atomic"

// Lease is a time-limited right to serve. It is immutable and safe to share. A nil or zero Lease is
// never valid.
type Lease struct {
	term  uint64
	min   uint64
	from  Instant
	until Instant
}

// Valid returns nil if the node may respond from the state at index. The caller must load that state
// first, then the lease, and then read the time. Errors: ErrNoLease, ErrBehind.
func (l *Lease) Valid(now Instant, index uint64) error {
	// A time before the lease's start means that the clock went backwards and cannot be trusted.
	if l == nil || now < l.from || now >= l.until {
		return ErrNoLease
	}
	if index < l.min {
		return ErrBehind
	}
	return nil
}

// Term returns the term in which the lease was granted, or 0 for the zero Lease.
func (l *Lease) Term() uint64 { return l.term }

// MinIndex returns the lowest index that Valid accepts.
func (l *Lease) MinIndex() uint64 { return l.min }

// Until returns the instant at which the lease expires.
func (l *Lease) Until() Instant { return l.until }

// Cell publishes a Holder's lease to request goroutines. The zero Cell holds no lease.
type Cell struct{ p atomic.Pointer[Lease] }

// Publish makes l the current lease. Call it after Holder.Grant and Holder.Drop.
func (c *Cell) Publish(l Lease) { c.p.Store(&l) }

// Load returns the last published lease, or the zero Lease. It never returns nil.
func (c *Cell) Load() *Lease {
	if l := c.p.Load(); l != nil {
		return l
	}
	return &Lease{}
}

// Valid loads the current lease, then reads the clock, and calls [Lease.Valid]. If it read the
// clock first, a goroutine that paused in between would check the lease against an outdated time.
func (c *Cell) Valid(clock func() Instant, index uint64) error {
	l := c.p.Load()
	return l.Valid(clock(), index)
}
