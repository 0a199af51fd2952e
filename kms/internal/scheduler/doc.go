// Package scheduler runs time-driven work: it rotates keys, activates and unpublishes key versions,
// destroys deleted keys and removes expired records.
//
// It never changes state directly. The leader proposes a command for each step, while followers
// only track upcoming steps and evict destroyed keys from memory.
//
// A step may run late, but a version is never activated or unpublished early, even if the wall
// clock jumps ahead.
//
// Start reading at [Scheduler.Run], then countdown.go for the timing rules. DESIGN.md explains the
// reasons for them.
package scheduler
