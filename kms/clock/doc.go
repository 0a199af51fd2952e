// Package clock provides the wall clock used for timestamps and expiry, and small time helpers. In
// an ordinary build Now is time.Now.
//
// With the build tag signet_testhook, the environment variable SIGNET_TESTCLOCK names a file that
// holds an offset such as -1h. Now reads the file on every call, so a test can set the clock of a
// running node. The monotonic clock is unaffected, as when an operator or NTP steps the clock. The
// version string identifies builds with this tag. Ordinary builds contain no test clock code.
package clock
