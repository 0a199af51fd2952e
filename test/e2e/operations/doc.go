// Package operations tests how a real daemon runs: startup, shutdown, TLS, metrics, resource limits, and full
// disks. It has only tests.
package operations
