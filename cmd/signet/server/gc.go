//go:build linux || darwin

package server

import (
	"os"
	"runtime/debug"
)

// gcPercent is below Go's default of 100 because the whole state lives on the heap, and a large one
// would need twice its size. A small heap is collected more often, but each collection is short.
const gcPercent = 60

// tuneGC sets the garbage collector's target unless GOGC does. GOMEMLIMIT applies in both cases.
func tuneGC() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
}
