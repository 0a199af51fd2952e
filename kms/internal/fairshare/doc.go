// Package fairshare limits how much CPU-heavy work runs concurrently, and lets callers take turns at it. If clients
// keep giving up, it rejects the excess early, so that the remaining work finishes in time.
//
// It never runs or interrupts the work, and doesn't decide which work is expensive.
//
// Invariant: a [Job] holds at most one slot, and never waits while it holds one. Nested calls therefore can't
// deadlock, even if the [Limiter] has only one slot.
//
// Start reading at [Job.Acquire]. DESIGN.md explains the trade-offs.
package fairshare
