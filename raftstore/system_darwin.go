package raftstore

import "golang.org/x/sys/unix"

// clockSinceBoot keeps running during sleep, unlike CLOCK_UPTIME_RAW. See clock_gettime(3) on
// macOS.
const clockSinceBoot = unix.CLOCK_MONOTONIC
