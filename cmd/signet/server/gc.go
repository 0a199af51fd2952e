//go:build linux || darwin

package server

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"
)

// Settings for tuning the GC target (GOGC), the percentage by which the heap may outgrow the live
// data. There are four cases.
//
// A small heap gets the high target gcSmallHeap. A fresh node has only a few megabytes live, and
// collecting hundreds of times a minute would reduce signing throughput.
//
// A larger heap gets the lower target gcLargeHeap, to save memory. A node with 100,000 tokens has
// about 100 MB live.
//
// A busy node gets gcBusyRoom bytes of headroom until the load ends, unless its normal target gives
// it more. Each write produces about 30 KiB of garbage, or hundreds of megabytes a second under
// load. The cost of a collection depends on the live heap and not on the garbage, so collecting
// less often saves CPU.
//
// Above 200 MiB live, the headroom is gcHugeRoom bytes or gcHugeHeap percent, whichever is more. A
// node with a large state then does not need several times that much memory under load.
//
// These targets leave out the audit log's buffer of recent records. It has no pointers, so it adds
// nothing to the cost of a collection, but multiplied by the target it would double a busy node's memory.
const (
	minHeap = 4 << 20 // the runtime treats a smaller heap as one of this size

	smallHeap    = 48 << 20 // live bytes up to which a heap counts as small
	gcSmallHeap  = 300
	gcLargeHeap  = 150
	gcInterval   = 2 * time.Second
	gcHysteresis = smallHeap / 4

	gcBusy     = 2         // a node is busy at this many collections per gcInterval
	gcBusyRoom = 160 << 20 // headroom for a busy node, in bytes
	gcBusyHeap = 1000      // highest GC target for a busy node, in percent
	gcStep     = 50        // smallest change to a busy node's GC target, in percentage points

	gcHugeRoom = 300 << 20 // headroom for a huge heap, in bytes
	gcHugeHeap = 30        // lowest GC target for a huge heap, in percent
)

// tuneGC adjusts the GC target as the heap grows and shrinks, until stop is called. It does
// nothing if GOGC is set. buffered returns the size of the audit log's buffer.
func tuneGC(buffered func() uint64) (stop func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	debug.SetGCPercent(gcSmallHeap)
	done, collected := make(chan struct{}), make(chan struct{}, 1)
	watched := watchCollections(collected)
	go func() {
		tick := time.NewTicker(gcInterval)
		defer tick.Stop()
		last := time.Now()
		var before, buffer uint64
		for percent, applied := gcSmallHeap, gcSmallHeap; ; {
			ticked := false
			select {
			case <-tick.C:
				ticked = true
			case <-collected:
			case <-done:
				watched.Store(false)
				return
			}
			live, cycles := heapStats()
			count, judge := cycles-before, true
			if ticked {
				before = cycles
			} else {
				// A collection has just finished. If it closely followed the previous collection,
				// treat the node as busy now instead of waiting for the next tick.
				judge, count = time.Since(last) < gcInterval/gcBusy, max(count, gcBusy)
				last, buffer = time.Now(), buffered()
			}
			live = max(live, minHeap)
			own := max(live-min(buffer, live), minHeap)
			if judge {
				percent = gcPercent(percent, own, count)
			}
			if next := scalePercent(percent, own, live); max(next-applied, applied-next) > applied/16 { // each change stops the world
				applied = next
				debug.SetGCPercent(applied)
			}
		}
	}()
	return func() { close(done) }
}

// scalePercent returns the GC target that gives a heap of live bytes a headroom of percent of own bytes.
func scalePercent(percent int, own, live uint64) int {
	return max(int(uint64(percent)*own/live), gcHugeHeap)
}

// watchCollections signals the given channel after each garbage collection, without blocking. To
// stop it, set the returned flag to false.
func watchCollections(collected chan<- struct{}) (watched *atomic.Bool) {
	watched = new(atomic.Bool)
	watched.Store(true)
	type canary struct{ _ [16]byte } // the runtime packs objects under 16 bytes into shared allocations, so their finalizers may never run
	var again func(*canary)
	again = func(c *canary) {
		if !watched.Load() {
			return
		}
		select {
		case collected <- struct{}{}:
		default:
		}
		runtime.SetFinalizer(c, again) // re-arm for the next collection
	}
	runtime.SetFinalizer(new(canary), again)
	return watched
}

// gcPercent returns the next GC target. Its arguments are the current target, the live heap in
// bytes and the number of recent collections. Hysteresis keeps the target stable near a threshold.
func gcPercent(current int, live, cycles uint64) int {
	if huge := 100 * gcHugeRoom / max(live, 1); huge < gcLargeHeap {
		return max(int(huge), gcHugeHeap)
	}
	quiet := gcSmallHeap
	if live > smallHeap+gcHysteresis || live >= smallHeap-gcHysteresis && current <= gcLargeHeap {
		quiet = gcLargeHeap
	}
	busy := int(min(gcBusyHeap, 100*gcBusyRoom/max(live, 1)))
	switch {
	case cycles*uint64(current) < gcBusy*uint64(quiet) || busy <= quiet: // collections would be rare even at the quiet target, or the busy target is no higher
		return quiet
	case current > quiet && max(current-busy, busy-current) < gcStep:
		return current
	}
	return busy
}

// heapStats returns the live bytes after the last collection and the number of automatic collections.
func heapStats() (live, cycles uint64) {
	s := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/cycles/automatic:gc-cycles"}}
	metrics.Read(s)
	if s[0].Value.Kind() != metrics.KindUint64 || s[1].Value.Kind() != metrics.KindUint64 {
		return 0, 0
	}
	return s[0].Value.Uint64(), s[1].Value.Uint64()
}
