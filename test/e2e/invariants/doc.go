// Package invariants tests the guarantees that span all routes on real daemons: no secret leaks, acknowledged
// writes and revocations survive, and a retried request has one effect. It has only tests.
package invariants
