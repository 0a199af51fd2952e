package raftstore

import "golang.org/x/sys/unix"

// clockSinceBoot is a clock that keeps running while the machine sleeps, unlike CLOCK_UPTIME_RAW.
// See clock_gettime(3) on macOS.
const clockSinceBoot = unix.CLOCK_MONOTONIC
