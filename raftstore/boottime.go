package raftstore

import "time"

// BootTime returns the time since the host booted, including time spent suspended.
func BootTime() time.Duration { return time.Duration(bootTime()) }
