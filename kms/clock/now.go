//go:build !signet_testclock

package clock

import "time"

// Build is the suffix of the program's version. It is empty in an ordinary build.
const Build = ""

// Now returns the wall-clock time, with a monotonic reading.
func Now() time.Time { return time.Now() }
