//go:build !linux

package deviceserver

// denyTracing has no equivalent outside Linux.
func denyTracing() error { return nil }
