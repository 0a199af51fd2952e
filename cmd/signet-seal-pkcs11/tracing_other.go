//go:build !linux

package main

// denyTracing has no equivalent outside Linux, which is the only system that this program is released for.
func denyTracing() error { return nil }
