//go:build !signet_testhook

package clock

import "time"

// Build is appended to the program's version. It is empty except in builds with the signet_testhook tag.
const Build = ""

// Now returns the wall-clock time, with a monotonic reading.
func Now() time.Time { return time.Now() }
